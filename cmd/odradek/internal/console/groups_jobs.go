package console

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// countFetchesMax limits the fetches with which each live update counts dead letters.
const countFetchesMax = 2

// jobCounts are the figures that only a queue has.
type jobCounts struct {
	queue.Counts
	Dead    string
	Warning error
}

func countJobs(r *web.Request, group *lag.Group) jobCounts {
	ctx, cancel := context.WithTimeout(r.Context(), partTimeout)
	defer cancel()
	q := &queue.Queue{Name: group.Name}
	for _, p := range group.Partitions {
		if !p.TopicDeleted {
			q.Topics = append(q.Topics, p.Topic)
			q.Partitions = append(q.Partitions, queue.Partition{Topic: p.Topic, Partition: p.Partition,
				Counts: queue.Counts{InFlight: -1, Delayed: -1, Archiving: -1}})
		}
	}
	q.Topics = slices.Compact(q.Topics)
	var liveErr error
	if !queues(r).LacksLiveCounts(ctx, q.Name) {
		liveErr = queues(r).AddLiveCounts(ctx, q)
	}
	counts := jobCounts{Counts: q.Total(), Dead: "Off"}
	dead, err := readDeadLetters(ctx, r,
		queue.DeadLetterQuery{Queue: group.Name, FetchesMax: countFetchesMax})
	if errors.Is(err, queue.ErrNoDeadLetterTopic) {
		err = nil
	} else {
		counts.Dead = dead.Count()
	}
	counts.Warning = cmp.Or(liveErr, err)
	return counts
}

// deadLetters is a page of a queue's dead-letter topic.
type deadLetters struct {
	queue.DeadLetterPage
	Topic string
}

// readDeadLetters runs a query on the queue's dead-letter topic.
func readDeadLetters(
	ctx context.Context, r *web.Request, query queue.DeadLetterQuery,
) (dead deadLetters, err error) {
	policy, err := queues(r).FailurePolicy(ctx, query.Queue)
	if dead.Topic = policy.DeadLetterTopic; err != nil || dead.Topic == "" {
		dead.Partial = true
		return dead, cmp.Or(err, queue.ErrNoDeadLetterTopic)
	}
	query.From.Topic = dead.Topic
	dead.DeadLetterPage, err = queues(r).DeadLetters(ctx, query)
	if failed, ok := errors.AsType[*admin.Error](err); ok && failed.Op == "topic "+dead.Topic {
		err = withVerb("describe", err)
	}
	return dead, err
}

// Count formats the number of dead letters.
func (d deadLetters) Count() string {
	switch {
	case !d.Partial:
		return units.Count(d.Found)
	case d.Found > 0:
		return atLeast + units.Count(d.Found)
	}
	return web.Unknown
}
