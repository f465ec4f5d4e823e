package cli

import (
	"context"
	"fmt"
	"os"

	"golang.org/x/term"
)

// PromptSecret reads a line without echo. It uses /dev/tty because stdin may carry records.
func PromptSecret(ctx context.Context, prompt string) (string, error) {
	terminal, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return "", promptError(err)
	}
	defer terminal.Close()
	fd := int(terminal.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", promptError(err)
	}
	fmt.Fprint(terminal, prompt)
	defer fmt.Fprintln(terminal)
	var secret []byte
	typed := make(chan error, 1)
	go func() { // exits after one line, or with the process
		line, err := term.ReadPassword(fd)
		secret = line
		typed <- err
	}()
	select {
	case err := <-typed:
		return string(secret), promptError(err)
	case <-ctx.Done():
		_ = term.Restore(fd, before) // best effort
		return "", ErrInterrupted
	}
}

func promptError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("prompt for the password: %w", err)
}
