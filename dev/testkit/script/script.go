package script

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
)

// Format defines how a script distinguishes output from commands. Set exactly one of Indent,
// Prefixes, Separator and Prompt.
type Format struct {
	// Indent is added to each output line. Any line that starts with white space is output.
	Indent string
	// Prefixes lists the prefixes that mark a line as output. The commands print the prefixes
	// themselves.
	Prefixes []string
	// Separator precedes the output, which is on the command's line.
	Separator string
	// Prompt starts each command. All other lines are output, except for comments and for a blank line
	// directly before a command or comment. In this format, a command is not split into a name and
	// arguments: only Command.Text is set.
	Prompt string

	// Assign separates an option's key from its value. The default is "=".
	Assign string
}

// Indented returns the usual format, in which output is indented by four spaces.
func Indented() Format { return Format{Indent: "    "} }

// Commands yields the commands of one script in order.
type Commands = iter.Seq[*Command]

// Run runs a subtest for each script that matches pattern. The run function executes the commands
// and prints their output with Command.Printf.
func Run(t *testing.T, pattern string, f Format, run func(t *testing.T, commands Commands)) {
	t.Helper()
	EachFile(t, pattern, func(t *testing.T, file, text string) string {
		return f.execute(t, file, text, func(commands Commands) { run(t, commands) })
	})
}

// execute runs a script and returns it with the actual output.
func (f Format) execute(t TB, file, text string, run func(Commands)) string {
	commands, trailer := f.parse(t, file, text)
	run(func(yield func(*Command) bool) {
		for _, c := range commands {
			if !c.run(yield) {
				return
			}
		}
	})
	var out strings.Builder
	for _, c := range commands {
		if i := slices.IndexFunc(c.args, func(a argument) bool { return !a.read }); i >= 0 {
			c.Fatalf("unexpected argument %q", c.args[i].text)
		}
		out.WriteString(c.source + f.formatOutput(c))
	}
	return out.String() + trailer
}

// run calls yield, and logs the command's position if the test fails or panics during the call.
func (c *Command) run(yield func(*Command) bool) bool {
	failedBefore, returned := c.t.Failed(), false
	defer func() {
		if !c.reported && (!returned || c.t.Failed() != failedBefore) {
			c.t.Logf("%s: failed during this command", c)
		}
	}()
	more := yield(c)
	returned = true
	return more
}

// parse returns the commands of a script, and the comments and blank lines after the last one.
func (f Format) parse(t TB, file, text string) (commands []*Command, trailer string) {
	next := &Command{t: t, StartsBlock: true}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i, line := range lines {
		position := fmt.Sprintf("%s:%d: ", file, i+1)
		separates := line == "" && (i+1 < len(lines) && !f.isOutput(lines[i+1]) || len(commands) == 0)
		switch {
		case f.isOutput(line) && !separates:
			if len(commands) == 0 {
				t.Fatalf("%soutput before the first command", position)
			}
			last := commands[len(commands)-1]
			last.Expected = append(last.Expected, strings.TrimPrefix(line, f.Indent))
		case line == "":
			next.source, next.StartsBlock = next.source+"\n", true
		case line[0] == '#':
			next.source, next.Comments = next.source+line+"\n", append(next.Comments, line)
		default:
			if command, output, ok := strings.Cut(line, f.Separator); ok && f.Separator != "" {
				line, next.Expected = command, []string{output}
			}
			next.source += line
			next.position, next.Text = position, strings.TrimPrefix(line, f.Prompt)
			if f.Prompt == "" {
				next.split(cmp.Or(f.Assign, "="))
			}
			commands, next = append(commands, next), &Command{t: t}
		}
	}
	return commands, next.source
}

func (f Format) isOutput(line string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(line, prefix) }
	switch {
	case f.Indent != "":
		return hasPrefix(" ") || hasPrefix("\t")
	case f.Prompt != "":
		return !hasPrefix(f.Prompt) && !hasPrefix("#")
	}
	return slices.ContainsFunc(f.Prefixes, hasPrefix)
}

// formatOutput returns the text that follows a command, starting with the rest of its line. It
// rejects output that the next run would not recognize as such.
func (f Format) formatOutput(c *Command) string {
	if f.Separator != "" && len(c.output) == 1 {
		return f.Separator + c.output[0] + "\n"
	}
	var out strings.Builder
	out.WriteString("\n")
	for _, line := range c.output {
		if !f.isOutput(f.Indent + line) {
			c.Fatalf("the script's format does not allow the output line %q", line)
		}
		out.WriteString(f.Indent + line + "\n")
	}
	return out.String()
}
