package migrate

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/queue"
)

// checkDeadLetters reports the share groups whose dead letters cannot be written. Apache Kafka
// discards their failed jobs, so nothing seems wrong. Odradek keeps them, which stalls the group.
func (c *checker) checkDeadLetters(ctx context.Context, client *kgo.Client) {
	if c.cluster.features["share.version"].Level == 0 ||
		!slices.ContainsFunc(c.cluster.brokers, func(b *runningBroker) bool { return !b.isOdradek() }) {
		return
	}
	queues, found := queue.NewClient(client), grouped{}
	var names []string
	if err := c.step(ctx, "listing the share groups", func(ctx context.Context) (err error) {
		names, err = queues.Names(ctx)
		return err
	}); err != nil {
		c.add(statusWarning, "settings", "cannot list all share groups: %s", c.Explain(err)).
			fix("check their dead-letter topics with `odradek queues describe`")
	}
	for _, name := range names {
		if err := c.step(ctx, "reading share group "+name, func(ctx context.Context) error {
			policy, err := queues.FailurePolicy(ctx, name)
			if policy.DeadLetterTopic == "" {
				return err
			}
			if problem := queues.DeadLetterProblem(ctx, policy.DeadLetterTopic); problem != "" {
				found.add(finding{Status: statusWarning,
					Summary: problem + "; Kafka discards failed jobs, but Odradek waits to write them",
					Remedy:  "`odradek queues alter GROUP --dead-letters` with a topic, or with off"}, name)
			}
			return ctx.Err()
		}); err != nil {
			found.add(finding{Status: statusWarning, Summary: "its dead-letter topic was not checked",
				Remedy: "grant DescribeConfigs on the group, or raise --timeout"}, name)
		}
	}
	c.addGrouped("settings", "share group", found)
}
