package script

import (
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"odradek/core/base/lexer"
)

// TB is the part of testing.TB that commands use. A *rapid.T implements it too.
type TB interface {
	Helper()
	Failed() bool
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Command is one command of a script. Its accessors mark the arguments they return as read, and
// fail the test if an argument is missing or malformed.
type Command struct {
	// Text is the line without prompt and output, and Name its first word.
	Text, Name string
	// Comments are the comment lines between the previous command and this one.
	Comments []string
	// StartsBlock is set for the first command of the script, and for the first after a blank line.
	StartsBlock bool
	// Expected is the output that the file has for this command.
	Expected []string

	t TB
	// position is "file:line: ", or empty if the command is not from a file.
	position string
	// source is the command's line and the comments and blank lines before it.
	source string
	args   []argument
	output []string
	// reported is set once a failure message has included the position.
	reported bool
}

type argument struct {
	// text is the whole argument, without quotes. Only an option has a key and a value.
	text, key, value string
	read             bool
}

// Parse parses a command that is not from a file, such as one that a property test generates.
func Parse(t TB, line string) *Command {
	c := &Command{t: t, Text: line}
	c.split("=")
	return c
}

// split sets the name and the arguments from the text.
func (c *Command) split(assign string) {
	name, rest, _ := strings.Cut(c.Text, " ")
	c.Name = name
	words, err := lexer.Syntax{Spaces: " ", Assign: assign}.Split(rest)
	if err != nil {
		c.Fatalf("%v", err)
	}
	for _, word := range words {
		a := argument{text: word.Value}
		if word.Key != "" {
			a = argument{text: word.Key + assign + word.Value, key: word.Key, value: word.Value}
		}
		c.args = append(c.args, a)
	}
}

// String returns the command's position and text.
func (c *Command) String() string { return c.position + c.Text }

// Fatalf fails the test with a message that starts with the command's position and text.
func (c *Command) Fatalf(format string, args ...any) {
	c.t.Helper()
	c.reported = true
	c.t.Fatalf("%s: %s", c, fmt.Sprintf(format, args...))
}

// Printf appends lines to the command's output. The last newline is optional, and an empty string
// appends nothing.
func (c *Command) Printf(format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		c.output = append(c.output, strings.TrimSuffix(line, "\n"))
	}
}

// NArg returns the number of arguments, including options.
func (c *Command) NArg() int { return len(c.args) }

// Arg returns argument i. The first argument after the name is 0.
func (c *Command) Arg(i int) string {
	c.t.Helper()
	if i >= len(c.args) {
		c.Fatalf("argument %d is missing", i+1)
	}
	c.args[i].read = true
	return c.args[i].text
}

// Int returns argument i as an integer.
func (c *Command) Int(i int) int {
	c.t.Helper()
	return c.ParseInt(c.Arg(i))
}

// Duration returns argument i as a duration, such as 1.5s.
func (c *Command) Duration(i int) time.Duration {
	c.t.Helper()
	return c.ParseDuration(c.Arg(i))
}

// Has reports whether word is one of the arguments.
func (c *Command) Has(word string) bool {
	for i := range c.args {
		if c.args[i].text == word {
			c.args[i].read = true
			return true
		}
	}
	return false
}

// Rest returns the arguments that have not been read yet, or nil if there are none.
func (c *Command) Rest() (rest []string) {
	for i := range c.args {
		if !c.args[i].read {
			rest = append(rest, c.Arg(i))
		}
	}
	return rest
}

// Lookup returns the value of the first option with the given key.
func (c *Command) Lookup(key string) (value string, ok bool) {
	for i := range c.args {
		if a := &c.args[i]; a.key == key {
			a.read = true
			return a.value, true
		}
	}
	return "", false
}

// Option returns the value of an option, or fallback if it is absent.
func (c *Command) Option(key, fallback string) string {
	if value, ok := c.Lookup(key); ok {
		return value
	}
	return fallback
}

// IntOption returns the value of an option as an integer, or fallback if it is absent.
func (c *Command) IntOption(key string, fallback int) int {
	c.t.Helper()
	if value, ok := c.Lookup(key); ok {
		return c.ParseInt(value)
	}
	return fallback
}

// Options yields the key and value of every option, in order.
func (c *Command) Options() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for i := range c.args {
			if a := &c.args[i]; a.key != "" {
				if a.read = true; !yield(a.key, a.value) {
					return
				}
			}
		}
	}
}

// ParseInt converts text from the command, such as a list element, to an integer.
func (c *Command) ParseInt(text string) int {
	c.t.Helper()
	n, err := strconv.Atoi(text)
	if err != nil {
		c.Fatalf("%q is not an integer", text)
	}
	return n
}

// ParseDuration converts text from the command to a duration.
func (c *Command) ParseDuration(text string) time.Duration {
	c.t.Helper()
	d, err := time.ParseDuration(text)
	if err != nil {
		c.Fatalf("%q is not a duration", text)
	}
	return d
}
