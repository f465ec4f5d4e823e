package safety

import (
	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/internal/admin/authz"
)

// ForceNames adds --force to a command that calls CheckNames.
var ForceNames = Force("accept a name that looks like a list, a pattern or a typing mistake")

// CheckNames turns the result of a check in package authz into a usage error, unless --force
// overrides it.
func (g *Guard) CheckNames(err error) error {
	switch {
	case err == nil, g.force && authz.Unusual(err):
		return nil
	case authz.Unusual(err):
		return clierr.Usagef("%v, or pass --force if that is the exact name", err)
	}
	return clierr.Usagef("%v", err)
}
