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

	"odradek/cmd/conformance/internal/command"
)

// Steps runs command lines of ours and looks for a text in what each prints.
func (s *Suite) Steps(ctx context.Context, lines ...[2]string) error {
	for _, line := range lines {
		out, err := s.Odradek(ctx, nil, strings.Fields(line[0])...)
		if err != nil {
			return fmt.Errorf("%s: %w", line[0], err)
		}
		if !strings.Contains(string(out), line[1]) {
			return fmt.Errorf("%s: want %q in %q", line[0], line[1], command.Excerpt(string(out)))
		}
	}
	return nil
}

// ToolStep is a tool with its arguments, and what must match in all that it prints.
type ToolStep struct{ Line, Want string }

// ToolSteps runs tools one after the other. Whether a tool's exit status tells of a
// failure is chance, and so all that it prints is looked at instead.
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

// toolOutput is all that a tool prints, without the places of exceptions.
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
