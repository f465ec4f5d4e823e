package connection

import (
	"context"
	"reflect"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/impact"
	"odradek/cmd/odradek/internal/safety"
)

// Change is an operation that may need confirmation.
type Change struct {
	safety.Impact
	// Basis is the state on which the change relies. If it is set, the change is prepared again after
	// a prompt, and applied only if its Basis and Impact are still the same.
	Basis any
	// Show, if set, prints details before the Impact.
	Show func() error
	// Preview, if set, is called instead of Apply in a dry run, to print the expected result.
	Preview func() error
	// Apply is nil if there is nothing to do.
	Apply func(ctx context.Context) error
}

// Approve is like guard.Approve, but names the cluster in the prompt.
func (k *Connector) Approve(ctx context.Context, guard *safety.Guard, impact safety.Impact) (
	bool, error) {
	impact.Target = k.Target()
	return guard.Approve(ctx, impact)
}

// WithChange is like WithClients, but confirms and applies the change that prepare returns. Time
// spent at the prompt does not count towards the timeout.
func (k *Connector) WithChange(command *cobra.Command, guard *safety.Guard,
	prepare func(ctx context.Context, client *kgo.Client) (Change, error)) error {
	return k.WithClients(command, func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
		change, err := prepare(guard.Context(ctx), client)
		if err == nil && change.Show != nil {
			err = change.Show()
		}
		if err != nil || change.Apply == nil {
			return err
		}
		approved, err := k.Approve(command.Context(), guard, change.Impact)
		if err == nil && !approved && change.Preview != nil {
			return change.Preview()
		}
		if !approved {
			return err
		}
		ctx, cancel := context.WithTimeout(command.Context(), 3*k.Timeout)
		defer cancel()
		if !guard.Prompted() {
			ctx = impact.Unattended(ctx)
		} else if change.Basis != nil {
			now, err := prepare(ctx, client)
			if err != nil {
				return err
			}
			if !reflect.DeepEqual(now.Basis, change.Basis) || !reflect.DeepEqual(now.Impact, change.Impact) {
				return safety.ErrOutdated
			}
		}
		return change.Apply(ctx)
	})
}
