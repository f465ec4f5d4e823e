package cmdline

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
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
	shared := command.InheritedFlags()
	if !shared.HasAvailableFlags() {
		shared = command.PersistentFlags()
	}
	if shared.HasAvailableFlags() && !command.HasSubCommands() {
		fmt.Fprintf(out, "\nConnection:\n%s", shared.FlagUsagesWrapped(helpColumns))
	}
	if command.HasAvailableSubCommands() {
		fmt.Fprintf(out, "\n`%s COMMAND --help` shows a command's flags and examples.\n",
			command.CommandPath())
	}
}

// helpColumns is the width at which flag descriptions wrap.
const helpColumns = 96

func useLine(command *cobra.Command) string {
	if command.HasAvailableSubCommands() {
		return command.CommandPath() + " COMMAND [flags]"
	}
	return command.UseLine()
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
