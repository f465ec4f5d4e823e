package spellings

import (
	"errors"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/kafkatool"
)

// FlagError is like cmdline.FlagError, but names the replacement for another tool's flag.
func FlagError(command *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return cmdline.FlagError(command, err)
	}
	name := unknown.GetSpecifiedName()
	flag := strings.Repeat("-", min(2, len(name))) + name
	if known, ok := flagAdvice[name]; ok && lookup(command, known.ifHas) != nil {
		return clierr.Usagef("unknown flag %s; %s", flag, known.advice)
	}
	if (name == "topic" || name == "group") && strings.Contains(command.Use, strings.ToUpper(name)) {
		return clierr.Usagef("unknown flag %s; pass the %s as an argument\nusage: %s",
			flag, name, command.UseLine())
	}
	return cmdline.FlagError(command, err)
}

// checkActionFlags rejects a subcommand that is written as a flag, as in `topics --list`. It is not
// run, because Kafka's tools have other output and read --topic as a regular expression.
func checkActionFlags(command *cobra.Command, args []string) error {
	if !command.HasParent() || !command.HasSubCommands() {
		return nil
	}
	for word := range flagsIn(command, args) {
		name, long := strings.CutPrefix(word, "--")
		if !long || lookup(command, name) != nil {
			continue
		}
		use := equivalents[path(command, name)]
		if sub := child(command, name); sub != nil {
			use = path(command, strings.Replace(sub.Use, " [flags]", "", 1))
		}
		if use == "" {
			continue
		}
		// Never repeat a config value, which may be a secret.
		secret := slices.ContainsFunc(args, func(arg string) bool {
			return strings.HasPrefix(arg, "--add-config")
		})
		if line, err := kafkatool.Translate(kafkaTools[path(command)], args); err == nil && !secret {
			use = cmdline.Quote(line...)
		}
		return clierr.Usagef("unknown flag %s; use `odradek %s`", word, use)
	}
	return nil
}

// checkConflicts rejects a flag that means something else in the rpk command at movedFrom.
func checkConflicts(command *cobra.Command, movedFrom string, args []string) error {
	for word := range flagsIn(command, args) {
		if advice := conflicts[movedFrom][word[:2]]; advice != "" {
			return clierr.Usagef("%s has different meanings in rpk and odradek; %s", word[:2], advice)
		}
	}
	return nil
}

// flagsIn yields the words of args that are flags, and skips the values of known flags.
func flagsIn(command *cobra.Command, args []string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := 0; i < len(args) && args[i] != "--"; i++ {
			if len(args[i]) < 2 || args[i][0] != '-' {
				continue
			}
			if !yield(args[i]) {
				return
			}
			if f := lookup(command, strings.TrimLeft(args[i], "-")); f != nil && f.NoOptDefVal == "" {
				i++
			}
		}
	}
}
