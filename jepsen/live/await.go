package live

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

// awaitFullISR waits until every node reports that all brokers are live and all ISRs are full.
func (c *cluster) awaitFullISR(ctx context.Context, admin *kgo.Client) error {
	underReplicated := func(p kmsg.MetadataResponseTopicPartition) bool {
		return len(p.ISR) < len(p.Replicas)
	}
	return until(ctx, "all replicas are in sync", func(ctx context.Context) bool {
		// the client must discover the brokers before admin.Broker works
		if _, err := kadm.NewClient(admin).ListBrokers(ctx); err != nil {
			return false
		}
		for _, p := range c.processes {
			response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, admin.Broker(p.Self.ID))
			if err != nil || len(response.Brokers) < len(c.processes) || slices.ContainsFunc(response.Topics,
				func(t kmsg.MetadataResponseTopic) bool {
					return slices.ContainsFunc(t.Partitions, underReplicated)
				}) {
				return false
			}
		}
		return true
	})
}

// until polls a condition until it holds, for at most stepTimeout.
func until(ctx context.Context, description string, holds func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if !wait.Until(ctx, retryBackoff, func() bool { return holds(ctx) }) {
		return waitError(ctx, description)
	}
	return nil
}

// waitError returns the error of a wait whose context is done. A timeout does not wrap
// context.DeadlineExceeded, because the CLI would then print only a generic request timeout and
// drop the description.
func waitError(ctx context.Context, description string) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("wait until %s: timed out", description)
	}
	return fmt.Errorf("wait until %s: %w", description, ctx.Err())
}
