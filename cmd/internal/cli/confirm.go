package cli

import (
	"bufio"
	"context"
	"fmt"
	"strings"
)

// Interactive reports whether the user can answer a question. A background process cannot read its
// terminal, and timeout(1) runs a script's command in the background.
func (c *Console) Interactive() bool {
	if c.Terminal != nil {
		return !inBackground(c.Terminal)
	}
	return c.InTerminal && c.ErrTerminal && !inBackground(c.RawErr())
}

// Confirm asks a question, and returns an error unless the answer is yes. Commands reach
// it through safety.Guard.
func (c *Console) Confirm(ctx context.Context, question string) error {
	in, out := c.In, c.Err
	if c.Terminal != nil {
		in, out = c.Terminal, c.Terminal
	}
	fmt.Fprint(out, question+" [y/N] ")
	typed := make(chan string, 1)
	go func() { // exits after one line, or with the process
		line, _ := bufio.NewReader(in).ReadString('\n') // EOF counts as "no"
		typed <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		return ErrInterrupted
	case answer := <-typed:
		if answer != "y" && answer != "yes" {
			return &Error{Message: "not confirmed; nothing was changed"}
		}
		return nil
	}
}
