package console

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
)

// YesFlag adds --yes to a command that calls Confirm.
func YesFlag(command *cobra.Command) *bool {
	return command.Flags().BoolP("yes", "y", false, "do not ask for confirmation")
}

// Confirm prints the risks of an operation and returns nil if there are none or the user accepts
// them, with --yes or at a prompt. If a prompt is needed but there is no terminal, it returns an
// error.
func (c *Console) Confirm(ctx context.Context, yes bool, risks ...string) error {
	for _, risk := range risks {
		fmt.Fprintf(c.Err, "warning: %s\n", risk)
	}
	if yes || len(risks) == 0 {
		return nil
	}
	if !c.InTerminal || !c.ErrTerminal {
		return &clierr.Error{Message: "confirmation required; nothing was changed",
			Hint: "pass --yes to continue"}
	}
	fmt.Fprint(c.Err, "Continue? [y/N] ")
	typed := make(chan string, 1)
	go func() { // exits after one line, or with the process
		line, _ := bufio.NewReader(c.In).ReadString('\n') // EOF counts as "no"
		typed <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		return clierr.ErrInterrupted
	case answer := <-typed:
		if answer != "y" && answer != "yes" {
			return &clierr.Error{Message: "not confirmed; nothing was changed"}
		}
		return nil
	}
}
