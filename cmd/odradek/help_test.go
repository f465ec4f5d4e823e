package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// allCommands returns root and its descendants. Unlike eachCommand, it includes hidden ones.
func allCommands(root *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{root}
	for _, child := range root.Commands() {
		all = append(all, allCommands(child)...)
	}
	return all
}

func eachCommand(root *cobra.Command, visit func(command *cobra.Command)) {
	visit(root)
	for _, child := range root.Commands() {
		if !child.Hidden {
			eachCommand(child, visit)
		}
	}
}

func TestEveryCommandHasAnExampleThatParses(t *testing.T) {
	eachCommand(newRoot(cli.NewConsole()), func(command *cobra.Command) {
		if command.Short == "" || strings.HasSuffix(command.Short, ".") {
			t.Errorf("%s: Short must be a phrase without a final period, got %q",
				command.CommandPath(), command.Short)
		}
		if command.Example == "" {
			t.Errorf("%s has no Example", command.CommandPath())
		}
		own := false
		for _, line := range strings.Split(command.Example, "\n") {
			line, _, _ = strings.Cut(line, " #")
			for _, part := range strings.Split(line, "|") {
				words := splitWords(part)
				if len(words) > 0 && words[0] == "odradek" {
					found := checkExample(t, command.CommandPath(), words[1:])
					own = own || strings.HasPrefix(found+" ", command.CommandPath()+" ")
				}
			}
		}
		if !own {
			t.Errorf("%s: no example calls it", command.CommandPath())
		}
	})
}

// checkExample checks that an example line parses, and returns the path of the command that it
// calls.
func checkExample(t *testing.T, commandPath string, words []string) string {
	for i, word := range words {
		if word == ">" {
			words = words[:i]
			break
		}
	}
	command, rest, err := newRoot(cli.NewConsole()).Find(words)
	if err != nil {
		t.Errorf("%s: example %q: %v", commandPath, words, err)
		return ""
	}
	command.InitDefaultHelpFlag()
	command.InitDefaultVersionFlag()
	if err := command.ParseFlags(rest); err != nil {
		t.Errorf("%s: example %q: %v", commandPath, words, err)
	}
	if command.Args != nil {
		if err := command.Args(command, command.Flags().Args()); err != nil {
			t.Errorf("%s: example %q: %v", commandPath, words, err)
		}
	}
	return command.CommandPath()
}

func TestEveryFlagIsExplained(t *testing.T) {
	eachCommand(newRoot(cli.NewConsole()), func(command *cobra.Command) {
		for _, line := range strings.Split(command.Flags().FlagUsages(), "\n") {
			if strings.HasPrefix(strings.TrimSpace(line), "-") && len(strings.Fields(line)) < 4 {
				t.Errorf("%s: flag without explanation: %q", command.CommandPath(), line)
			}
		}
	})
}

func TestEveryAcceptedFlagIsInTheHelp(t *testing.T) {
	// The help describes broker settings and the embedded console's flags as groups.
	exempt := regexp.MustCompile(`^odradek (serve --|cluster start --(console|registry)-|` +
		`jepsen streams --child$|queues alter --partitions$)`)
	definition := regexp.MustCompile(`(?m)^  (?:-., |    )--([\w.-]+)`)
	eachCommand(newRoot(cli.NewConsole()), func(command *cobra.Command) {
		var help strings.Builder
		cli.PrintHelp(&help, command)
		listed := map[string]bool{}
		for _, match := range definition.FindAllStringSubmatch(help.String(), -1) {
			listed[match[1]] = true
		}
		if err := command.ParseFlags(nil); err != nil { // adds the inherited flags
			t.Fatal(err)
		}
		command.Flags().VisitAll(func(f *pflag.Flag) {
			mentioned := strings.Contains(help.String(), "--"+f.Name) ||
				exempt.MatchString(command.CommandPath()+" --"+f.Name)
			if !listed[f.Name] && !(f.Hidden && mentioned) {
				t.Errorf("%s accepts --%s, but its help omits it", command.CommandPath(), f.Name)
			}
		})
	})
}

func TestErrorsEscapeControlCharacters(t *testing.T) {
	_, output, status := runCommand(true, "", "serve", "--config", "no\x1b[2J such\rfile")
	if status == cli.ExitOK || !strings.Contains(output, `no\x1b[2J such\rfile`) {
		t.Errorf("status %d, %q", status, output)
	}
}
