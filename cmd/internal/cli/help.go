package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The screen that --help must fit.
const (
	HelpLines   = 40
	helpColumns = 100
)

// helpLevel is the amount of help to print.
type helpLevel int

const (
	helpFull      helpLevel = iota
	helpNoDetails           // without the description's later paragraphs
	helpBrief               // also describes only the flags that the examples use
)

// ShowHelp is the help function of --help. It prints as much as fits a screen, and always the name
// of every subcommand and flag.
func ShowHelp(command *cobra.Command, _ []string) {
	var text string
	for _, level := range []helpLevel{helpFull, helpNoDetails, helpBrief} {
		text = helpText(command, level)
		if strings.Count(text, "\n") <= HelpLines {
			break
		}
	}
	io.WriteString(command.OutOrStdout(), text)
}

// ShowFullHelp is the help function of `help COMMAND`.
func ShowFullHelp(command *cobra.Command, _ []string) {
	io.WriteString(command.OutOrStdout(), FullHelp(command))
}

// FullHelp returns a command's summary, examples, usage, subcommands, flags and details.
func FullHelp(command *cobra.Command) string { return helpText(command, helpFull) }

func helpText(command *cobra.Command, level helpLevel) string {
	description := strings.TrimSpace(command.Long)
	if description == "" {
		description = command.Short + "."
	}
	summary, details, _ := strings.Cut(description, "\n\n")
	sections := []string{summary}
	if command.Example != "" {
		sections = append(sections, "Examples:\n"+indent(command.Example))
	}
	sections = append(sections, "Usage: "+useLine(command))
	sections = append(sections, commandSections(command, level)...)
	sections = append(sections, flagSections(command, level)...)
	if details != "" && level == helpFull {
		sections = append(sections, details)
	}
	if pointers := helpPointers(command, level); len(pointers) > 0 {
		sections = append(sections, strings.Join(pointers, "\n"))
	}
	return strings.Join(sections, "\n\n") + "\n"
}

func useLine(command *cobra.Command) string {
	if !command.HasAvailableSubCommands() {
		return command.UseLine()
	}
	line := command.CommandPath() + " COMMAND [flags]"
	if TakesArguments(command) {
		line = command.UseLine() + "\n       " + line
	}
	return line
}

// TakesArguments reports whether a command with subcommands also has arguments of its own.
func TakesArguments(command *cobra.Command) bool { return command.Use != command.Name() }

// commandSections lists the subcommands by group.
func commandSections(command *cobra.Command, level helpLevel) (sections []string) {
	width := 0
	for _, child := range command.Commands() {
		width = max(width, len(child.Name()))
	}
	for _, group := range slices.Concat(command.Groups(), []*cobra.Group{{Title: "Commands"}}) {
		var names, lines []string
		for _, child := range command.Commands() {
			if child.IsAvailableCommand() && child.GroupID == group.ID {
				names = append(names, child.Name())
				lines = append(lines, fmt.Sprintf("%-*s  %s", width, child.Name(), child.Short))
			}
		}
		if len(names) == 0 {
			continue
		}
		list := strings.Join(lines, "\n")
		if level == helpBrief {
			list = wrapList(names)
		}
		sections = append(sections, group.Title+":\n"+indent(list))
	}
	return sections
}

// flagSections lists a command's own flags, except for the connection flags.
func flagSections(command *cobra.Command, level helpLevel) (sections []string) {
	var described []*pflag.Flag
	var named []string
	command.LocalFlags().VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Hidden, f.Name == "help", isConnectionFlag(command, f):
		case level == helpBrief && !exampleUses(command, f):
			named = append(named, "--"+f.Name)
		default:
			described = append(described, f)
		}
	})
	title := "Flags:\n"
	if len(described) > 0 {
		sections = append(sections, title+FlagUsages(described))
		title = "Other flags:\n"
	}
	if len(named) > 0 {
		sections = append(sections, title+indent(wrapList(named)))
	}
	return sections
}

// isConnectionFlag reports whether `odradek help connection` describes a command's flag.
func isConnectionFlag(command *cobra.Command, f *pflag.Flag) bool {
	sharedTimeout := f.Name == "timeout" && command.LocalNonPersistentFlags().Lookup(f.Name) == nil
	return ServerOf(f) != "" || sharedTimeout
}

func exampleUses(command *cobra.Command, f *pflag.Flag) bool {
	return slices.ContainsFunc(strings.Fields(command.Example), func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		return name == "--"+f.Name || (f.Shorthand != "" && name == "-"+f.Shorthand)
	})
}

// helpPointers returns the lines that say where the rest of a command's help is.
func helpPointers(command *cobra.Command, level helpLevel) (lines []string) {
	if selectors := serverSelectors(command); len(selectors) > 0 {
		lines = append(lines, fmt.Sprintf("Connection: %s; see `odradek help connection`.",
			strings.Join(selectors, ", ")))
	}
	inherits := false
	command.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		inherits = inherits || !isConnectionFlag(command, f)
	})
	if inherits {
		lines = append(lines, fmt.Sprintf("The flags in `%s` also apply.", helpLine(command.Parent())))
	}
	if command.HasAvailableSubCommands() {
		lines = append(lines, fmt.Sprintf("`%s COMMAND --help` shows a command's examples and flags.",
			command.CommandPath()))
	}
	if level != helpFull {
		lines = append(lines, fmt.Sprintf("`%s` prints the full help.", helpLine(command)))
	}
	return lines
}

// serverSelectors returns the connection flags with which a command selects a server.
func serverSelectors(command *cobra.Command) (selectors []string) {
	for _, name := range []string{"bootstrap", "url", "registry-url", "profile"} {
		f := command.Flag(name)
		if ServerOf(f) == "" {
			continue
		}
		value, _ := pflag.UnquoteUsage(f)
		if f.Shorthand != "" {
			selectors = append(selectors, "-"+f.Shorthand+" "+value)
		} else {
			selectors = append(selectors, "--"+f.Name+" "+value)
		}
	}
	return selectors
}

// helpLine returns the command line that prints a command's full help.
func helpLine(command *cobra.Command) string {
	words := strings.Fields(command.CommandPath())
	return strings.Join(slices.Insert(words, 1, "help"), " ")
}

// FlagUsages returns the indented descriptions of flags, without a final newline.
func FlagUsages(flags []*pflag.Flag) string {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	for _, f := range flags {
		reflowed := *f
		reflowed.Usage = strings.ReplaceAll(f.Usage, "\n", " ")
		if f.Value.Type() == "bool" {
			// Without the IsBoolFlag method, pflag does not append [=true|false] to the name.
			reflowed.Value = struct{ pflag.Value }{f.Value}
		}
		set.AddFlag(&reflowed)
	}
	return strings.TrimRight(set.FlagUsagesWrapped(helpColumns), "\n")
}

// wrapList joins items with commas, in lines that fit the screen when they are indented.
func wrapList(items []string) string {
	var lines []string
	for _, item := range items {
		last := len(lines) - 1
		if last >= 0 && len("  "+lines[last]+", "+item+",") <= helpColumns {
			lines[last] += ", " + item
		} else {
			lines = append(lines, item)
		}
	}
	return strings.Join(lines, ",\n")
}

// Examples joins lines for the Example field of a command.
func Examples(lines ...string) string { return strings.Join(lines, "\n") }

func indent(text string) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	for i, line := range lines {
		if line != "" {
			lines[i] = "  " + line
		}
	}
	return strings.Join(lines, "\n")
}
