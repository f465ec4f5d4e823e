package tools

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Output runs a program and returns its stdout.
func Output(ctx context.Context, stdin []byte, name string, args ...string) ([]byte, error) {
	var out bytes.Buffer
	err := Stream(ctx, bytes.NewReader(stdin), &out, name, args...)
	return out.Bytes(), err
}

// Stream runs a program with the given stdin and stdout. An error includes the end of its stderr.
func Stream(ctx context.Context, in io.Reader, out io.Writer, name string, args ...string) error {
	c := exec.CommandContext(ctx, name, args...)
	c.WaitDelay = 5 * time.Second
	var errs bytes.Buffer
	c.Stdin, c.Stdout, c.Stderr = in, out, &errs
	if err := c.Run(); err != nil {
		return fmt.Errorf("%s: %w: %s", filepath.Base(name), err, Excerpt(errs.String()))
	}
	return nil
}

// Exists reports whether a program is on the PATH.
func Exists(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

// Excerpt shortens a program's output for an error message.
func Excerpt(text string) string {
	text = strings.TrimSpace(text)
	if lines := strings.Split(text, "\n"); len(lines) > 3 {
		text = strings.Join(lines[len(lines)-3:], " / ")
	}
	if len(text) > 300 {
		text = text[:300] + "..."
	}
	return text
}

// IgnoreExitStatus returns nil if err reports a non-zero exit status, and otherwise err.
func IgnoreExitStatus(err error) error {
	if _, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil
	}
	return err
}
