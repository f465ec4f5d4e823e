package cli

import (
	"errors"
	"math/big"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/core/base/readable"
)

// FlagError converts a pflag error to a usage error, with a suggestion for a misspelled flag.
func FlagError(command *cobra.Command, err error) error {
	if errors.Is(err, pflag.ErrHelp) {
		return err
	}
	if usage, ok := errors.AsType[*UsageError](err); ok {
		return usage
	}
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) {
		f := invalid.GetFlag()
		if _, ok := f.Value.(unitValue); ok {
			return Usagef("--%s: %v", f.Name, invalid.Unwrap())
		}
		// pflag reports an overflow of a single integer like a syntax error.
		_, isInteger := new(big.Int).SetString(invalid.GetValue(), 0)
		if errors.Is(err, strconv.ErrRange) || isInteger && strings.Contains(f.Value.Type(), "int") {
			return Usagef("--%s: %q is out of range", f.Name, invalid.GetValue())
		}
		return Usagef("--%s: %q is not %s", f.Name, invalid.GetValue(),
			describeType(f.Value.Type()))
	}
	var missing *pflag.ValueRequiredError
	if errors.As(err, &missing) {
		return Usagef("--%s requires a value", missing.GetFlag().Name)
	}
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return Usagef("%v", err)
	}
	if command.HasSubCommands() && !TakesArguments(command) && command.Flags().NArg() > 0 {
		return unknownCommand(command, command.Flags().Arg(0)) // the flag is not the first mistake
	}
	given := unknown.GetSpecifiedName()
	if len(given) == 1 {
		return Usagef("unknown flag -%s", given)
	}
	var known []string
	command.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			known = append(known, f.Name)
		}
	})
	if best := Suggest(given, known); best != "" {
		return Usagef("unknown flag --%s; did you mean --%s?", given, best)
	}
	return Usagef("unknown flag --%s", given)
}

// describeType describes the values that a pflag type accepts.
func describeType(flagType string) string {
	switch flagType {
	case "bool":
		return "true or false"
	case "float64":
		return "a number such as 0.5"
	case "int32Slice":
		return "a list of integers such as 0,3"
	}
	return "an integer"
}

// Group adds subcommands to a command that has no action of its own. The command prints its help
// when run without arguments, and suggests a subcommand for a misspelled one.
func Group(command *cobra.Command, children ...*cobra.Command) *cobra.Command {
	command.AddCommand(children...)
	command.Args = cobra.ArbitraryArgs
	command.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return c.Help()
		}
		return unknownCommand(c, args[0])
	}
	return command
}

func unknownCommand(parent *cobra.Command, name string) error {
	var known []string
	for _, child := range parent.Commands() {
		if child.IsAvailableCommand() {
			known = append(known, child.Name())
		}
	}
	if best := Suggest(name, known); best != "" {
		return Usagef("unknown command %q; did you mean `%s %s`?",
			name, parent.CommandPath(), best)
	}
	return Usagef("unknown command %q; available commands: %s", name, strings.Join(known, ", "))
}

// Args returns a validator for the number of positional arguments. The error for missing arguments
// includes description. If maxCount is -1, there is no upper limit.
func Args(minCount, maxCount int, description string) cobra.PositionalArgs {
	return func(command *cobra.Command, args []string) error {
		if len(args) < minCount {
			return Usagef("missing argument: specify %s\nusage: %s", description, command.UseLine())
		}
		if maxCount >= 0 && len(args) > maxCount {
			return Usagef("unexpected argument %q\nusage: %s", args[maxCount], command.UseLine())
		}
		return nil
	}
}

// Suggest returns the known word that input probably misspells or abbreviates, or "".
func Suggest(input string, known []string) string {
	best, bestDistance := "", 1+max(1, len(input)/3)
	for _, word := range known {
		d := readable.EditDistance(input, word)
		if len(input) >= 3 && strings.HasPrefix(word, input) {
			d = 1
		}
		if d < bestDistance {
			best, bestDistance = word, d
		}
	}
	return best
}
