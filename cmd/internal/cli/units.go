package cli

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/core/base/units"
)

// AcceptUnits makes the flags of a command tree use the parsers of package units: every duration,
// every size, and each integer that the usage text calls a `SIZE` or a `RATE`.
func AcceptUnits(command *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		if convert := converterOf(f); convert != nil {
			f.Value = unitValue{f.Value, convert}
			if f.DefValue == "0s" || f.DefValue == "0 B" {
				f.DefValue = "0" // the help omits only this default for a custom type
			}
		}
	}
	command.Flags().VisitAll(wrap)
	command.PersistentFlags().VisitAll(wrap)
	for _, child := range command.Commands() {
		AcceptUnits(child)
	}
}

// converter rewrites what the user typed in the syntax of a flag's own type.
type converter func(text string) (string, error)

func converterOf(f *pflag.Flag) converter {
	kind := f.Value.Type()
	if kind == "string" || kind == "bool" {
		return nil // saves searching the usage of most flags
	}
	placeholder, _ := pflag.UnquoteUsage(f)
	switch isInteger := strings.HasPrefix(kind, "int"); {
	case kind == "duration":
		return convertDuration
	case kind == "size" && placeholder == "RATE":
		return convertBytes(units.ParseByteRate)
	case kind == "size", isInteger && placeholder == "SIZE":
		return convertBytes(units.ParseSize)
	case isInteger && placeholder == "RATE":
		return func(text string) (string, error) { return units.TrimPerSecond(text), nil }
	}
	return nil
}

// convertDuration keeps a minus sign, because each command checks its own range.
func convertDuration(text string) (string, error) {
	text, negative := strings.CutPrefix(text, "-")
	d, err := units.ParseDuration(strings.TrimPrefix(text, "+")) // pflag accepts either sign
	if negative {
		d = -d
	}
	return d.String(), err
}

func convertBytes(parse func(string) (units.ByteSize, error)) converter {
	return func(text string) (string, error) {
		size, err := parse(text)
		return strconv.FormatInt(int64(size), 10), err
	}
}

// unitValue is a flag value that accepts units. FlagError shows its errors unchanged.
type unitValue struct {
	pflag.Value
	convert converter
}

func (v unitValue) Set(text string) error {
	plain, err := v.convert(text)
	if err == nil && v.Value.Set(plain) != nil {
		return fmt.Errorf("%.60q is too large or not a whole number", text)
	}
	return err
}
