package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// RejectEmpty returns a usage error if one of the named flags is given an empty value.
// An unset shell variable would otherwise select the default.
func RejectEmpty(command *cobra.Command, names ...string) (err error) {
	command.Flags().Visit(func(f *pflag.Flag) {
		if f.Value.String() == "" && slices.Contains(names, f.Name) {
			err = Usagef("--%s must not be empty", f.Name)
		}
	})
	return err
}
