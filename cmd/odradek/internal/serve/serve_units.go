package serve

import (
	"errors"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/settings"
	"odradek/core/metadata/config"
)

// settingsFault is the error of serve for settings that cannot be taken. Where one has a unit
// and is a plain number, it also says what to write.
func settingsFault(err error) error {
	lines := []string{err.Error()}
	for _, invalid := range invalidValues(err) {
		if unit := settings.RejectUnit(invalid.Name, invalid.Value); unit != nil {
			lines = append(lines, unit.Error())
		}
	}
	return &clierr.UsageError{strings.Join(lines, "\n")}
}

// invalidValues finds all of them in an error that may be several.
func invalidValues(err error) []*config.InvalidValue {
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		var all []*config.InvalidValue
		for _, one := range several.Unwrap() {
			all = append(all, invalidValues(one)...)
		}
		return all
	}
	var invalid *config.InvalidValue
	if errors.As(err, &invalid) {
		return []*config.InvalidValue{invalid}
	}
	return nil
}
