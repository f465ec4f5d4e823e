package connection

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Change is an operation that may need confirmation.
type Change struct {
	// Risks are shown to the user, who must accept them.
	Risks []string
	// Apply is nil for a dry run, or if there is nothing to do.
	Apply func(ctx context.Context) error
}

// WithChange is like WithClients, but confirms and applies the change that prepare returns. Time
// spent at the prompt does not count towards the timeout.
func (k *Connector) WithChange(command *cobra.Command, yes bool,
	prepare func(ctx context.Context, client *kgo.Client) (Change, error)) error {
	return k.WithClients(command, func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
		change, err := prepare(ctx, client)
		if err != nil {
			return err
		}
		err = k.Console.Confirm(command.Context(), yes || change.Apply == nil, change.Risks...)
		if err != nil || change.Apply == nil {
			return err
		}
		ctx, cancel := context.WithTimeout(command.Context(), 3*k.Timeout)
		defer cancel()
		return change.Apply(ctx)
	})
}
