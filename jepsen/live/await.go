package live

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// awaitWhole waits until each node says that all nodes serve and all replicas are in sync.
func (c *cluster) awaitWhole(ctx context.Context, admin *kgo.Client) error {
	lacks := func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) < len(p.Replicas) }
	return until(ctx, "all replicas are in sync", func(ctx context.Context) bool {
		if _, err := kadm.NewClient(admin).ListBrokers(ctx); err != nil { // the client learns of them
			return false
		}
		for _, p := range c.processes {
			answer, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, admin.Broker(p.Self.ID))
			if err != nil || len(answer.Brokers) < len(c.processes) || slices.ContainsFunc(answer.Topics,
				func(t kmsg.MetadataResponseTopic) bool { return slices.ContainsFunc(t.Partitions, lacks) }) {
				return false
			}
		}
		return true
	})
}

// until waits until something holds, for as long as a step may take.
func until(ctx context.Context, what string, holds func(context.Context) bool) error {
	ctx, cancel := context.WithTimeout(ctx, stepWithin)
	defer cancel()
	for !holds(ctx) {
		if !sleep(ctx, retryBackoff) {
			return notAwaited(ctx, what)
		}
	}
	return nil
}

// notAwaited is the error of a wait whose context has ended. It does not wrap DeadlineExceeded,
// which the command line takes for a request without an answer, and tells without the rest.
func notAwaited(ctx context.Context, what string) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("wait until %s: the time is up", what)
	}
	return fmt.Errorf("wait until %s: %w", what, ctx.Err())
}
