package mirror

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

// delayInterval is how often a task lists the end offsets of its source partitions.
const delayInterval = 3 * time.Second

// nextByPartition has an offset of each source partition.
type nextByPartition map[connect.TopicPartition]int64

// delayMeter measures how far a task is behind its source. It notes where the source's logs end at
// intervals, and reports the time of a note once the task has committed up to there. Whatever keeps
// the task from copying or from asking therefore makes the delay grow. The timestamps of records
// would not do: they can be years old, and cannot tell an idle source from an unreachable one.
//
// It has its own goroutine, so that a slow broker does not hold up the records of the others.
type delayMeter struct {
	// Only Poll uses offeredAt, and the goroutine has the fields below positions.
	offeredAt time.Time
	stop      func()
	positions chan nextByPartition

	source   *cluster
	marks    []endMark // those that the task has not reached, oldest first
	previous nextByPartition
	// emptyUntil has the offsets before which a partition is known to have nothing left to copy.
	emptyUntil nextByPartition
}

// endMark has the last stable offsets, at some time, of the partitions that were behind.
type endMark struct {
	at   time.Time
	ends nextByPartition
}

// measureDelay passes the committed positions to the meter if that is due. It never waits.
func (s *source) measureDelay() {
	m := &s.delay
	if s.task.OnCaughtUp == nil || time.Since(m.offeredAt) < delayInterval {
		return
	}
	m.offeredAt = time.Now()
	if m.stop == nil {
		m.start(s.source, s.task)
	}
	select {
	case m.positions <- s.committedPositions():
	default:
	}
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

func (m *delayMeter) start(source *cluster, task *connect.Task) {
	m.source = &cluster{Client: source.Client, Admin: source.Admin} // with Topics of its own
	m.positions = make(chan nextByPartition, 1)
	m.emptyUntil = nextByPartition{}
	ctx, cancel := context.WithCancel(context.Background())
	m.stop = cancel
	go func() { // ends with ctx
		for {
			select {
			case positions := <-m.positions:
				m.step(ctx, task, positions)
			case <-ctx.Done():
				return
			}
		}
	}()
}

func (m *delayMeter) close() {
	if m.stop != nil {
		m.stop()
	}
}

func (m *delayMeter) step(ctx context.Context, task *connect.Task, positions nextByPartition) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if m.needsMark(time.Now()) {
		m.addMark(ctx, positions)
	}
	for len(m.marks) > 0 && m.hasReached(ctx, positions, m.marks[0]) {
		task.ReportCaughtUp(m.marks[0].at)
		m.marks = slices.Delete(m.marks, 0, 1)
	}
	m.previous = positions
}

// needsMark spaces the marks by a quarter of the delay, so a delay of a day needs fewer than 50.
func (m *delayMeter) needsMark(now time.Time) bool {
	if len(m.marks) == 0 {
		return true
	}
	oldest, newest := m.marks[0], m.marks[len(m.marks)-1]
	return now.Sub(newest.at) >= now.Sub(oldest.at)/4
}

// addMark adds no mark unless the end of every partition is known.
func (m *delayMeter) addMark(ctx context.Context, positions nextByPartition) {
	mark := endMark{at: time.Now(), ends: nextByPartition{}}
	topics := map[string]bool{}
	for p := range positions {
		topics[p.Topic] = true
	}
	if len(topics) == 0 { // the request would list all topics
		m.marks = append(m.marks, mark)
		return
	}
	// An error can concern the partitions of other tasks only.
	listed, _ := m.source.Admin.ListCommittedOffsets(ctx, slices.Collect(maps.Keys(topics))...)
	for p, position := range positions {
		end, found := listed.Lookup(p.Topic, p.Partition)
		if !found || end.Err != nil {
			return
		}
		if position < end.Offset {
			mark.ends[p] = end.Offset
		}
	}
	m.marks = append(m.marks, mark)
}

func (m *delayMeter) hasReached(ctx context.Context, positions nextByPartition, mark endMark) bool {
	for p, end := range mark.ends {
		position, selected := positions[p]
		if !selected || max(position, m.emptyUntil[p]) >= end {
			continue
		}
		previous, known := m.previous[p]
		if !known || position != previous || !m.isEmpty(ctx, p, position, end) {
			return false
		}
		m.emptyUntil[p] = end
	}
	return true
}

// isEmpty reports whether the offsets [from, to) have no committed record. A position stays before
// the end of an idle log if compaction has removed the last records.
func (m *delayMeter) isEmpty(ctx context.Context, p connect.TopicPartition, from, to int64) bool {
	var err error
	if m.source.Topics, err = m.source.Admin.ListTopics(ctx, p.Topic); err != nil {
		return false
	}
	empty := true
	err = m.source.Log(p.Topic, p.Partition).ScanRange(ctx, from, to, func(*kgo.Record) bool {
		empty = false
		return false
	})
	return empty && err == nil
}
