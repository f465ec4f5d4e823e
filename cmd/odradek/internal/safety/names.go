package safety

import (
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
)

// ForceNames adds --force to a command that calls CheckNames.
var ForceNames = Force("accept a name that looks like a list, a pattern or a typing mistake")

// CheckNames turns the result of a check in package impact into a usage error, unless --force
// overrides it.
func (g *Guard) CheckNames(err error) error {
	switch {
	case err == nil, g.force && impact.IsUnusualName(err):
		return nil
	case impact.IsUnusualName(err):
		return cli.Usagef("%v, or pass --force if that is the exact name", err)
	}
	return cli.Usagef("%v", err)
}
