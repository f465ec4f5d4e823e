package mirror

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

// delayInterval is how often a task lists the end offsets of its source partitions.
const delayInterval = 3 * time.Second

// nextByPartition has an offset of each source partition.
type nextByPartition map[connect.TopicPartition]int64

// delayMeter measures how far a task is behind its source. It notes where the source's logs end,
// and once the task has committed up to there, reports the time of that note and takes the next.
// Whatever keeps the task from copying or from asking therefore makes the delay grow, and a steady
// lag shows as up to twice its length. The timestamps of records would not do: they can be years
// old, and cannot tell an idle source from an unreachable one.
type delayMeter struct {
	schedule schedule
	// stepping is held by the goroutine that may use the fields below.
	stepping sync.Mutex

	// ends has the last stable offsets at the time notedAt. It is nil if there is no note.
	ends    nextByPartition
	notedAt time.Time
	// previous has the positions of the previous step.
	previous nextByPartition
	// emptyUntil has the offsets before which a partition is known to have nothing left to copy.
	emptyUntil nextByPartition
}

func newDelayMeter(task *connect.Task) *delayMeter {
	return &delayMeter{emptyUntil: nextByPartition{},
		schedule: schedule{enabled: task.OnCaughtUp != nil, interval: delayInterval}}
}

// measureDelay starts a step if one is due. It does not wait, so that a slow broker does not hold
// up the records of the others.
func (s *source) measureDelay() {
	if !s.delay.schedule.due() || !s.delay.stepping.TryLock() {
		return
	}
	positions := s.committedPositions()
	go func() { // ends after requestTimeout, or with the client
		defer s.delay.stepping.Unlock()
		s.delay.step(s.source, s.task, positions)
	}()
}

// committedPositions includes the partitions that have stopped, since their copies fall behind too.
func (s *source) committedPositions() nextByPartition {
	positions := nextByPartition{}
	for key, p := range s.partitions {
		if s.source.Topics.Has(p.Topic) && s.names.selects(p.Topic) {
			positions[key] = max(p.next, 0)
		}
	}
	s.progress.rewindToCommitted(positions)
	return positions
}

// rewindToCommitted moves each position back to the first record that has not been committed.
func (g *progress) rewindToCommitted(positions nextByPartition) {
	for _, spans := range g.uncommitted {
		for _, span := range spans {
			key := span.partition.TopicPartition
			if span.start < positions[key] {
				positions[key] = span.start
			}
		}
	}
}

func (m *delayMeter) step(source *cluster, task *connect.Task, positions nextByPartition) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	if m.ends != nil && m.hasReachedEnds(ctx, source, positions) {
		task.ReportCaughtUp(m.notedAt)
		m.ends = nil
	}
	if m.ends == nil {
		m.notedAt = time.Now()
		m.ends = listStableEnds(ctx, source, positions)
	}
	m.previous = positions
}

// listStableEnds returns nil unless the end of every partition is known.
func listStableEnds(ctx context.Context, c *cluster, partitions nextByPartition) nextByPartition {
	ends := nextByPartition{}
	if len(partitions) == 0 { // the request would list all topics
		return ends
	}
	topics := map[string]bool{}
	for p := range partitions {
		topics[p.Topic] = true
	}
	// An error can concern the partitions of other tasks only.
	listed, _ := c.Admin.ListCommittedOffsets(ctx, slices.Collect(maps.Keys(topics))...)
	for p := range partitions {
		end, found := listed.Lookup(p.Topic, p.Partition)
		if !found || end.Err != nil {
			return nil
		}
		ends[p] = end.Offset
	}
	return ends
}

func (m *delayMeter) hasReachedEnds(
	ctx context.Context, source *cluster, positions nextByPartition,
) bool {
	for p, end := range m.ends {
		position, selected := positions[p]
		if !selected || max(position, m.emptyUntil[p]) >= end {
			continue
		}
		if position != m.previous[p] || !isEmpty(ctx, source, p, position, end) {
			return false
		}
		m.emptyUntil[p] = end
	}
	return true
}

// isEmpty reports whether the offsets [from, to) have no committed record. A position stays before
// the end of an idle log if compaction has removed the last records.
func isEmpty(ctx context.Context, c *cluster, p connect.TopicPartition, from, to int64) bool {
	topics, err := c.Admin.ListTopics(ctx, p.Topic)
	if err != nil {
		return false
	}
	own := &cluster{Client: c.Client, Admin: c.Admin, Topics: topics} // Poll replaces c.Topics
	empty := true
	err = own.Log(p.Topic, p.Partition).ScanRange(ctx, from, to, func(*kgo.Record) bool {
		empty = false
		return false
	})
	return empty && err == nil
}
