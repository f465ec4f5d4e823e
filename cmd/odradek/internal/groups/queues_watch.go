package groups

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin/queue"
	"odradek/netio/wait"
)

const (
	// watchInterval is how often a worker rereads the failure policy and checks for stalled dead
	// letters.
	watchInterval = time.Second
	// stalledChecks is how many checks without progress reportStall waits before it reports a stall
	// whose cause it cannot find.
	stalledChecks = 10
)

// poll calls step at intervals until it returns true or ctx is done.
func poll(ctx context.Context, interval time.Duration, step func() (done bool)) {
	if wait.Sleep(ctx, interval) {
		wait.Until(ctx, interval, step)
	}
}

// readPolicy fetches the queue's failure policy and stores it in log.policy, or nil after an error.
// It reports whether access was denied.
func (o *workOptions) readPolicy(ctx context.Context, c queueClients, log *jobLog) (denied bool) {
	policy, err := c.FailurePolicy(ctx, o.config.Queue)
	if err == nil {
		log.policy.Store(&policy)
	} else {
		log.policy.Store(nil)
	}
	return errors.Is(err, kerr.GroupAuthorizationFailed)
}

// reportStall prints one message if dead letters cannot be written. Their jobs remain in the
// backlog, so --until-empty would otherwise wait without explanation.
func (o *workOptions) reportStall(ctx context.Context, c queueClients, log *jobLog) {
	var previous []queue.Location
	checks := 0
	poll(ctx, watchInterval, func() bool {
		waiting := c.Archiving(ctx, o.config.Queue, o.config.Topics)
		if checks++; !slices.Equal(waiting, previous) {
			previous, checks = waiting, 0
		}
		if len(waiting) == 0 {
			return false
		}
		if policy := log.policy.Load(); policy != nil && policy.DeadLetterTopic != "" {
			if problem := c.DeadLetterProblem(ctx, policy.DeadLetterTopic); problem != "" {
				log.printf("waiting for dead letters to be written: %s\nhint: repair it with `odradek "+
					"queues alter %s --dead-letters %s`", problem, o.config.Queue, policy.DeadLetterTopic)
				return true
			}
		}
		if checks < stalledChecks {
			return false
		}
		log.printf("waiting for dead letters to be written; the broker log has the cause")
		return true
	})
}
