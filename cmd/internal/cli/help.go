package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// PrintHelp writes a command's description, usage, examples, subcommands and flags.
func PrintHelp(out io.Writer, command *cobra.Command) {
	text := command.Long
	if text == "" {
		text = command.Short + "."
	}
	fmt.Fprintf(out, "%s\n\nUsage:\n  %s\n", strings.TrimSpace(text), useLine(command))
	if command.Example != "" {
		fmt.Fprintf(out, "\nExamples:\n%s\n", indent(command.Example))
	}
	printCommands(out, command)
	if flags := command.LocalNonPersistentFlags(); flags.HasAvailableFlags() {
		fmt.Fprintf(out, "\nFlags:\n%s", flags.FlagUsagesWrapped(helpColumns))
	}
	shared := pflag.NewFlagSet("", pflag.ContinueOnError)
	shared.AddFlagSet(command.PersistentFlags())
	shared.AddFlagSet(command.InheritedFlags())
	if shared.HasAvailableFlags() {
		fmt.Fprintf(out, "\nConnection:\n%s", shared.FlagUsagesWrapped(helpColumns))
	}
	printAliases(out, command)
	if command.HasAvailableSubCommands() {
		fmt.Fprintf(out, "\n`%s COMMAND --help` shows a command's flags and examples.\n",
			command.CommandPath())
	}
}

// helpColumns is the width at which flag descriptions wrap.
const helpColumns = 96

func useLine(command *cobra.Command) string {
	if !command.HasAvailableSubCommands() {
		return command.UseLine()
	}
	line := command.CommandPath() + " COMMAND [flags]"
	if TakesArguments(command) {
		line = command.UseLine() + "\n  " + line
	}
	return line
}

// TakesArguments reports whether a command with subcommands also has arguments of its own.
func TakesArguments(command *cobra.Command) bool { return command.Use != command.Name() }

// aliasAnnotation, followed by a flag's name, is the annotation that lists the flag's aliases.
const aliasAnnotation = "aliases of --"

// DocumentAlias makes a command's help list another name for a flag.
func DocumentAlias(command *cobra.Command, alias, flag string) {
	annotate(command, aliasAnnotation+flag, " = --"+alias)
}

// hiddenAnnotation marks a command whose help names its hidden flags.
const hiddenAnnotation = "lists hidden flags"

// DocumentHidden makes a command's help list its hidden flags among the aliases.
func DocumentHidden(command *cobra.Command) { annotate(command, hiddenAnnotation, "true") }

func annotate(command *cobra.Command, key, text string) {
	if command.Annotations == nil {
		command.Annotations = map[string]string{}
	}
	command.Annotations[key] += text
}

func printAliases(out io.Writer, command *cobra.Command) {
	var groups, hidden, lines []string
	if len(command.Aliases) > 0 {
		groups = append(groups, command.Name()+" = "+strings.Join(command.Aliases, " = "))
	}
	command.Flags().VisitAll(func(f *pflag.Flag) {
		if aliases := command.Annotations[aliasAnnotation+f.Name]; aliases != "" {
			groups = append(groups, "--"+f.Name+aliases)
		} else if f.Hidden && command.Annotations[hiddenAnnotation] != "" {
			hidden = append(hidden, "--"+f.Name)
		}
	})
	if len(hidden) > 0 {
		hidden[0] = "and as in Kafka's tools or rpk: " + hidden[0]
	}
	for _, group := range append(groups, hidden...) {
		if last := len(lines) - 1; last >= 0 && len("  "+lines[last]+", "+group) < helpColumns {
			lines[last] += ", " + group
		} else {
			lines = append(lines, group)
		}
	}
	if len(lines) > 0 {
		fmt.Fprintf(out, "\nAliases:\n%s\n", indent(strings.Join(lines, ",\n")))
	}
}

// printCommands lists the subcommands by group.
func printCommands(out io.Writer, command *cobra.Command) {
	width := 0
	for _, child := range command.Commands() {
		width = max(width, len(child.Name()))
	}
	list := func(title, id string) {
		for _, child := range command.Commands() {
			if !child.IsAvailableCommand() || child.GroupID != id {
				continue
			}
			if title != "" {
				fmt.Fprintf(out, "\n%s:\n", title)
				title = ""
			}
			fmt.Fprintf(out, "  %-*s  %s\n", width, child.Name(), child.Short)
		}
	}
	for _, g := range command.Groups() {
		list(g.Title, g.ID)
	}
	list("Commands", "")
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
