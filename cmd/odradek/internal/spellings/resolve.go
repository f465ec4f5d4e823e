package spellings

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// Resolve returns the command that args select, and an equivalent command line that starts with
// the command's canonical path. It fails for a known spelling whose meaning differs here. The word
// "help" selects the full help.
func Resolve(root *cobra.Command, args []string) (*cobra.Command, []string, error) {
	command, movedFrom := root, ""
	var flags, help []string
scan:
	for len(args) > 0 && args[0] != "--" && command.HasSubCommands() {
		word, used := args[0], 1
		switch at := path(command, word); {
		case len(word) > 1 && word[0] == '-':
			if len(args) > 1 && takesValue(command, word) {
				used = 2
			}
			flags = append(flags, args[:used]...)
		case child(command, word) != nil:
			command = child(command, word)
		case cli.TakesArguments(command):
			break scan
		case word == "help":
			help = []string{"--help"}
			root.SetHelpFunc(cli.ShowFullHelp)
		case moved[at] != "":
			command, movedFrom = child(root, moved[at]), at
		case equivalents[at] != "":
			return command, nil, cli.Usagef("unknown command %q; use `odradek %s`", word, equivalent(at))
		default:
			break scan
		}
		args = args[used:]
	}
	rest := slices.Concat(flags, args)
	// At the end of the line, --help could be taken for an argument, and the command would run.
	line := slices.Concat(strings.Fields(path(command)), help, rest)
	if err := checkActionFlags(command, rest); err != nil {
		return command, nil, err
	}
	return command, line, checkConflicts(command, movedFrom, rest)
}

// takesValue reports whether the word after a flag is its value. The flag may belong to a
// subcommand that comes later. If the subcommands disagree or none has it, it takes a value.
func takesValue(command *cobra.Command, word string) bool {
	name := strings.TrimLeft(word, "-")
	attached := strings.Contains(word, "=") || !strings.HasPrefix(word, "--") && len(name) > 1
	if attached || name == "help" || name == "h" {
		return false
	}
	flags := definitions(command, name)
	return len(flags) == 0 ||
		slices.ContainsFunc(flags, func(f *pflag.Flag) bool { return f.NoOptDefVal == "" })
}

// definitions returns the command's flag of that name, or else those of its descendants.
func definitions(command *cobra.Command, name string) (flags []*pflag.Flag) {
	if flag := lookup(command, name); flag != nil {
		return []*pflag.Flag{flag}
	}
	for _, sub := range command.Commands() {
		flags = append(flags, definitions(sub, name)...)
	}
	return flags
}
