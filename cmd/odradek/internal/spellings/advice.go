package spellings

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// FlagError is like cli.FlagError, but names the replacement for another tool's flag.
func FlagError(command *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return cli.FlagError(command, err)
	}
	name := unknown.GetSpecifiedName()
	flag := strings.Repeat("-", min(2, len(name))) + name
	if known, ok := flagAdvice[name]; ok && lookup(command, known.ifHas) != nil {
		return cli.Usagef("unknown flag %s; %s", flag, known.advice)
	}
	for _, known := range commandFlagAdvice[path(command)] {
		if slices.Contains(strings.Fields(known.flags), flag) {
			return cli.Usagef("unknown flag %s; %s", flag, known.advice)
		}
	}
	if (name == "topic" || name == "group") && strings.Contains(command.Use, strings.ToUpper(name)) {
		return cli.Usagef("unknown flag %s; pass the %s as an argument\nusage: %s",
			flag, name, command.UseLine())
	}
	return cli.FlagError(command, err)
}

// equivalent returns the entry of equivalents for a path, to be printed as `odradek %s`, or "".
func equivalent(at string) string {
	return strings.ReplaceAll(equivalents[at], " or ", "` or `odradek ")
}

// checkActionFlags rejects a subcommand that is written as a flag, as in `topics --list`. It is not
// run, because Kafka's tools have other output and read --topic as a regular expression.
func checkActionFlags(command *cobra.Command, args []string) error {
	if !command.HasParent() || !command.HasSubCommands() {
		return nil
	}
	for _, flag := range flagsIn(command, args) {
		name, long := strings.CutPrefix(flag.name, "--")
		if !long || lookup(command, name) != nil {
			continue
		}
		use := equivalent(path(command, name))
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
		if line, err := translateTool(kafkaTools[path(command)], args); err == nil && !secret {
			use = cli.Quote(line...)
		}
		return cli.Usagef("unknown flag %s; use `odradek %s`", flag.name, use)
	}
	return nil
}

// checkConflicts rejects a flag that means something else in the rpk command at movedFrom.
func checkConflicts(command *cobra.Command, movedFrom string, args []string) error {
	for _, flag := range flagsIn(command, args) {
		for _, c := range conflicts[movedFrom] {
			if slices.Contains(strings.Fields(c.flags), flag.name) &&
				regexp.MustCompile(c.value).MatchString(flag.value) {
				return cli.Usagef("%s has different meanings in rpk and odradek; %s", flag.name, c.advice)
			}
		}
	}
	return nil
}

// givenFlag is a flag as it was spelled, with its dashes. Package pflag does not keep the spelling.
type givenFlag struct{ name, value string }

// flagsIn returns the flags in args. Of combined shorthands, such as -qk, it returns the last.
func flagsIn(command *cobra.Command, args []string) (flags []givenFlag) {
	hasValue := func(name string) bool {
		defined := definitions(command, strings.TrimLeft(name, "-"))
		return len(defined) > 0 &&
			!slices.ContainsFunc(defined, func(f *pflag.Flag) bool { return f.NoOptDefVal != "" })
	}
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		word := args[i]
		if len(word) < 2 || word[0] != '-' {
			continue
		}
		name, value, attached := strings.Cut(word, "=")
		if word[1] != '-' {
			letters := word[1:]
			for len(letters) > 1 && letters[1] != '=' && !hasValue(letters[:1]) {
				letters = letters[1:]
			}
			name, value, attached = "-"+letters[:1], strings.TrimPrefix(letters[1:], "="), len(letters) > 1
		}
		if !attached && hasValue(name) && i+1 < len(args) {
			i++
			value = args[i]
		}
		flags = append(flags, givenFlag{name, value})
	}
	return flags
}
