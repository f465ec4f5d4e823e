package suite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"odradek/dev/conformance/internal/tools"
)

// Steps runs odradek commands in order. Each step is a command line and a text that its stdout must
// contain.
func (s *Suite) Steps(ctx context.Context, lines ...[2]string) error {
	for _, line := range lines {
		out, err := s.Odradek(ctx, nil, strings.Fields(line[0])...)
		if err != nil {
			return fmt.Errorf("%s: %w", line[0], err)
		}
		if !strings.Contains(string(out), line[1]) {
			return fmt.Errorf("%s: want %q in %q", line[0], line[1], tools.Excerpt(string(out)))
		}
	}
	return nil
}

// ToolStep is a Kafka tool's name and arguments, and a regular expression that must match its
// output.
type ToolStep struct{ Line, Want string }

// ToolSteps runs Kafka tools in order. It checks their stdout and stderr, because their exit status
// does not reliably indicate failure.
func (s *Suite) ToolSteps(ctx context.Context, steps ...ToolStep) error {
	var failed []error
	for _, step := range steps {
		words := strings.Fields(step.Line)
		arguments := append([]string{"--bootstrap-server", s.Bootstrap}, words[1:]...)
		output := s.toolOutput(ctx, words[0], arguments)
		if !regexp.MustCompile("(?s)" + step.Want).MatchString(output) {
			failed = append(failed, fmt.Errorf("%s: want %q in %q", step.Line, step.Want, output))
		}
		if ctx.Err() != nil {
			return errors.Join(append(failed, ctx.Err())...)
		}
	}
	return errors.Join(failed...)
}

// toolOutput returns a tool's stdout and stderr, without stack traces and blank lines.
func (s *Suite) toolOutput(ctx context.Context, tool string, arguments []string) string {
	var output bytes.Buffer
	c := exec.CommandContext(ctx, "java", s.Java.ShortRunArguments(tool, arguments)...)
	c.WaitDelay = 5 * time.Second
	c.Stdout, c.Stderr = &output, &output
	if err := c.Run(); err != nil {
		fmt.Fprintf(&output, "(%v)\n", err)
	}
	kept := ""
	for line := range strings.Lines(output.String()) {
		if !strings.HasPrefix(line, "\tat ") && strings.TrimSpace(line) != "" {
			kept += line
		}
	}
	return kept
}
