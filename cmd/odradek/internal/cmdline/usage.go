package cmdline

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/internal/editdistance"
)

// FlagError turns pflag's errors into sentences with a suggestion.
func FlagError(command *cobra.Command, err error) error {
	if errors.Is(err, pflag.ErrHelp) {
		return err
	}
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) {
		f := invalid.GetFlag()
		return clierr.Usagef("--%s: %q is not %s", f.Name, invalid.GetValue(), kindOf(f.Value.Type()))
	}
	var lone *pflag.ValueRequiredError
	if errors.As(err, &lone) {
		return clierr.Usagef("--%s wants a value after it", lone.GetFlag().Name)
	}
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return clierr.Usagef("%v", err)
	}
	given := unknown.GetSpecifiedName()
	if len(given) == 1 {
		return clierr.Usagef("there is no flag -%s", given)
	}
	var known []string
	command.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			known = append(known, f.Name)
		}
	})
	if best := Suggest(given, known); best != "" {
		return clierr.Usagef("there is no flag --%s; did you mean --%s?", given, best)
	}
	return clierr.Usagef("there is no flag --%s", given)
}

// kindOf says what a flag of a pflag type wants.
func kindOf(flagType string) string {
	switch flagType {
	case "duration":
		return "a duration: write 500ms, 10s, 2m"
	case "bool":
		return "true or false"
	case "size":
		return "a size: write bytes, or 64KiB, 10GiB"
	case "int32Slice":
		return "a list of whole numbers: write 0,3"
	}
	return "a whole number"
}

// Group makes a command that only holds others: alone it prints its help, and
// a word that is none of its commands gets a suggestion.
func Group(command *cobra.Command, children ...*cobra.Command) *cobra.Command {
	command.AddCommand(children...)
	command.Args = cobra.ArbitraryArgs
	command.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return c.Help()
		}
		var known []string
		for _, child := range c.Commands() {
			if child.IsAvailableCommand() {
				known = append(known, child.Name())
			}
		}
		if best := Suggest(args[0], known); best != "" {
			return clierr.Usagef("there is no command %q; did you mean `%s %s`?",
				args[0], c.CommandPath(), best)
		}
		return clierr.Usagef("there is no command %q; there are %s", args[0], strings.Join(known, ", "))
	}
	return command
}

// Args makes a check of how many arguments a command gets; what names them in
// the sentence. A most of -1 is no bound.
func Args(least, most int, what string) cobra.PositionalArgs {
	return func(command *cobra.Command, args []string) error {
		if len(args) < least {
			return clierr.Usagef("name %s: %s", what, command.UseLine())
		}
		if most >= 0 && len(args) > most {
			return clierr.Usagef("%q is one argument too many: %s", args[most], command.UseLine())
		}
		return nil
	}
}

// Suggest returns the known word that given is likely a slip of, or "".
func Suggest(given string, known []string) string {
	best, bestDistance := "", 1+max(1, len(given)/3)
	for _, word := range known {
		d := editdistance.Between(given, word)
		if len(given) >= 3 && strings.HasPrefix(word, given) {
			d = 1
		}
		if d < bestDistance {
			best, bestDistance = word, d
		}
	}
	return best
}
