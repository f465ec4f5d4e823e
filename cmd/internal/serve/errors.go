package serve

import (
	"errors"
	"fmt"
	"strings"

	"odradek/broker"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/metadata/config"
	"odradek/node"
	"odradek/node/nodeopts"
)

// commandError maps an error from package node to an exit status and a hint, and prints its
// warnings.
func commandError(c *cli.Console, err error) error {
	detailed, ok := errors.AsType[*nodeopts.Error](err)
	if !ok {
		return err
	}
	for _, warning := range detailed.Warnings {
		fmt.Fprintf(c.Err, "odradek: note: %s\n", warning)
	}
	if errors.Is(err, broker.ErrMetaProperties) {
		return detailed.Err // using another node's directory is a runtime failure, not a usage error
	}
	if errors.Is(err, node.ErrConfig) {
		return settingsError(detailed.Err)
	}
	return &cli.Error{Message: detailed.Err.Error(), Hint: detailed.Hint, Cause: err}
}

// settingsError returns a usage error for invalid settings. For a value with a unit, such as 7d,
// it adds the equivalent number: files and variables keep the syntax that Apache Kafka can read.
func settingsError(err error) error {
	lines := []string{err.Error()}
	for _, invalid := range invalidValues(err) {
		number, err := units.ConfigValue(invalid.Name, invalid.Value)
		if unit, _ := units.ConfigUnit(invalid.Name); err == nil && number != invalid.Value {
			lines = append(lines, fmt.Sprintf("%s is a number of %s: write %[1]s=%[3]s for %s",
				invalid.Name, unit, number, invalid.Value))
		}
	}
	return &cli.UsageError{Message: strings.Join(lines, "\n")}
}

// invalidValues returns the invalid values in a possibly joined error.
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
