package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/spellings"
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
	t.Parallel()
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
					found := checkExample(t, command.CommandPath(), words[1:], false)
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
// calls. Prose can name a command without its arguments.
func checkExample(t *testing.T, commandPath string, words []string, inProse bool) string {
	for i, word := range words {
		if word == ">" || word == "<" {
			words = words[:i]
			break
		}
	}
	if len(words) > 0 && words[0] == "help" {
		command, rest, _ := newRoot(cli.NewConsole()).Find(words[1:])
		if len(rest) > 0 {
			t.Errorf("%s: example %q: no such command", commandPath, words)
		}
		return command.CommandPath()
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
	onlyNamed := inProse && command.Flags().NArg() == 0
	if command.Args != nil && !onlyNamed {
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

// TestHelpDescribesEveryFlag looks for each flag in the command's full help, and in the other help
// texts that this refers to.
func TestHelpDescribesEveryFlag(t *testing.T) {
	t.Parallel()
	// The help describes broker settings and the embedded console's flags as groups.
	exempt := regexp.MustCompile(`^odradek (serve --|cluster start --(console|registry)-|` +
		`jepsen streams --child$|queues alter --partitions$)`)
	root := newRoot(cli.NewConsole())
	aliases := spellings.Help(root)
	reference := regexp.MustCompile("`odradek (help [a-z -]+)`")
	eachCommand(root, func(command *cobra.Command) {
		help := cli.FullHelp(command)
		for _, match := range reference.FindAllStringSubmatch(help, -1) {
			text, _, _ := runCommand(false, "", strings.Fields(match[1])...)
			help += text
		}
		command.Flags().VisitAll(func(f *pflag.Flag) {
			definition := regexp.MustCompile(`(?m)^  (-., |    )--` + regexp.QuoteMeta(f.Name) + " ")
			mentioned := strings.Contains(help+aliases, "--"+f.Name) ||
				exempt.MatchString(command.CommandPath()+" --"+f.Name)
			if !(f.Hidden && mentioned) && !definition.MatchString(help) {
				t.Errorf("%s accepts --%s, but its help omits it", command.CommandPath(), f.Name)
			}
		})
	})
}

func TestHelpFitsAScreenAndNamesEveryFlag(t *testing.T) {
	t.Parallel()
	eachCommand(newRoot(cli.NewConsole()), func(command *cobra.Command) {
		path := strings.Fields(command.CommandPath())[1:]
		help, _, _ := runCommand(false, "", append(path, "--help")...)
		if lines := strings.Count(help, "\n"); lines == 0 || lines > cli.HelpLines {
			t.Errorf("%s --help has %d lines; shorten its first paragraph or its examples",
				command.CommandPath(), lines)
		}
		command.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && cli.ServerOf(f) == "" && !strings.Contains(help, "--"+f.Name) {
				t.Errorf("%s --help omits --%s", command.CommandPath(), f.Name)
			}
		})
	})
}

func TestHelpCommandPrintsTheFullHelp(t *testing.T) {
	produce, _, _ := newRoot(cli.NewConsole()).Find([]string{"produce"})
	got, _, _ := runCommand(false, "", "help", "produce")
	if diff := cmp.Diff(cli.FullHelp(produce), got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestErrorsEscapeControlCharacters(t *testing.T) {
	_, output, status := runCommand(true, "", "serve", "--config", "no\x1b[2J such\rfile")
	if status == cli.ExitOK || !strings.Contains(output, `no\x1b[2J such\rfile`) {
		t.Errorf("status %d, %q", status, output)
	}
}
