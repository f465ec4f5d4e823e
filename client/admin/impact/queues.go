package impact

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/queue"
)

// OfQueueSpec describes the ways in which new settings make a queue lose jobs.
func OfQueueSpec(ctx context.Context, client *kgo.Client, spec queue.Spec) Impact {
	i, queues := OfCreation(nil, spec.Topics...), queue.NewClient(client)
	topic, redirected := spec.Configs[queue.DeadLetterTopic]
	deliveries, limited := spec.Configs[queue.MaxDeliveries]
	if !redirected && !limited {
		return i
	}
	next := *cmp.Or(topic, new(""))
	if next != "" {
		i.Add(Internal(ctx, client, next))
	}
	ctx, cancel := limit(ctx)
	defer cancel()
	current, err := queues.Settings(ctx, spec.Name)
	old := current[queue.DeadLetterTopic].Value
	if !redirected {
		next = old
	}
	if redirected && next == "" && (old != "" || err != nil) {
		i.effect("make queue %s discard the jobs that are rejected or fail their last delivery",
			spec.Name)
	}
	if old != "" && next != old {
		if pending, err := queues.PlanRedrive(ctx, spec.Name, nil); err == nil && !pending.Empty() {
			i.effect("leave %s in topic %s, where a redrive no longer looks", pending, old)
		}
	}
	from, to := current[queue.MaxDeliveries], *cmp.Or(deliveries, new("the default"))
	if limited && next == "" && (deliveries != nil || from.Explicit) && lowers(from.Value, to) {
		if _, err := queues.Topics(ctx, spec.Name); err == nil { // a new queue has no jobs to lose
			i.effect("lower the delivery limit of queue %s from %s to %s: without a dead-letter topic, "+
				"failing jobs are discarded sooner", spec.Name, cmp.Or(from.Value, unknown), to)
		}
	}
	return i
}
