package main

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/script"
)

// TestScripts runs the commands in testdata/*.txt and compares their output. "$ odradek ARGS" runs
// a command in a pipe, and "$ tty odradek ARGS" on a terminal. The expected output follows: stdout,
// stderr prefixed with "! ", and the exit status unless it is 0.
func TestScripts(t *testing.T) {
	script.Run(t, "testdata/*.txt", shellFormat, func(t *testing.T, commands script.Commands) {
		for c := range commands {
			c.Printf("%s", runLine(t, c.Text))
		}
	})
}

var shellFormat = script.Format{Prompt: "$ "}

func runLine(t *testing.T, line string) string {
	words := splitWords(line)
	terminal := words[0] == "tty"
	if terminal {
		words = words[1:]
	}
	if words[0] != "odradek" {
		t.Fatalf("a script command must start with odradek, got %q", words[0])
	}
	return showRun(runCommand(terminal, "", words[1:]...))
}

// showRun formats the result of a command in the script format.
func showRun(stdout, stderr string, status int) string {
	var out strings.Builder
	out.WriteString(stdout)
	if stdout != "" && !strings.HasSuffix(stdout, "\n") {
		out.WriteString("(no newline)\n")
	}
	for _, line := range strings.SplitAfter(stderr, "\n") {
		if line != "" {
			out.WriteString("! " + line)
		}
	}
	if status != 0 {
		fmt.Fprintf(&out, "exit status %d\n", status)
	}
	return out.String()
}

// runCommand runs a command with a buffered console and a bootstrap address that has no broker.
func runCommand(terminal bool, stdin string, args ...string) (stdout, stderr string, status int) {
	return runCommandAt("127.0.0.1:1", terminal, stdin, args...)
}

// runCommandAt is like runCommand, but uses the given bootstrap address.
func runCommandAt(
	bootstrap string, terminal bool, stdin string, args ...string,
) (stdout, stderr string, status int) {
	return runProgramAt(bootstrap, terminal, stdin, append([]string{"odradek"}, args...)...)
}

// runProgramAt is like runCommandAt, but line begins with the program's name.
func runProgramAt(
	bootstrap string, terminal bool, stdin string, line ...string,
) (stdout, stderr string, status int) {
	var out bytes.Buffer
	err := newWatchedBuffer() // a warning about the quorum comes from another goroutine
	c := &cli.Console{In: strings.NewReader(stdin), Out: &out, Err: err, OutTerminal: terminal,
		Getenv: func(name string) string {
			return map[string]string{cli.BootstrapVariable: bootstrap}[name]
		},
		Now: func() time.Time { return time.Date(2026, 1, 31, 18, 0, 0, 0, time.UTC) },
	}
	status = runProgram(context.Background(), line, c)
	return out.String(), err.String(), status
}

// splitWords splits a line at spaces outside single quotes.
func splitWords(line string) []string {
	var words []string
	var word strings.Builder
	quoted, begun := false, false
	flush := func() {
		if begun {
			words = append(words, word.String())
		}
		word.Reset()
		begun = false
	}
	for _, r := range line {
		switch {
		case r == '\'':
			quoted, begun = !quoted, true
		case r == ' ' && !quoted:
			flush()
		default:
			word.WriteRune(r)
			begun = true
		}
	}
	flush()
	return words
}
