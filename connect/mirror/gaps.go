package mirror

import (
	"context"
	"strconv"
	"strings"
	"time"

	"odradek/connect"
)

// The target keeps a deleted key forever if compaction removes the tombstone before it is copied. A
// broker keeps a tombstone for delete.retention.ms after the compaction that removes the key's
// value. So no tombstone that the target needs has expired until that long after caughtUpMillis.
// Later, a partition stops at the first compacted offset, unless the broker rules out a tombstone.

const (
	// goalsPerRetention is how often caughtUpMillis advances within delete.retention.ms, as long as
	// goalInterval permits. Each advance stores an offset, even for an idle partition.
	goalsPerRetention = 24
	goalInterval      = time.Second
	// tombstoneMillisDefault sets that pace for a topic that is not compacted, but may be later.
	tombstoneMillisDefault = 24 * 60 * 60 * 1000
	// firstCopyMillis is the time that a first copy may always take. It meets the gaps of all earlier
	// compactions, so with a retention of seconds, every attempt would stop.
	firstCopyMillis = 10 * 60 * 1000
)

const missedTombstones divergence = "the mirror lagged by more than delete.retention.ms, so " +
	"tombstones may have expired before they were copied"

// goal is an end offset that the source log had at or after a time. The zero value is no goal.
type goal struct {
	end, millis int64
	// checked is the partition's position at the latest check.
	checked int64
}

// describeCompaction updates tombstoneMillis. A topic that cannot be described keeps its entry.
func (s *source) describeCompaction(ctx context.Context, topics []string) {
	current := map[string]int64{}
	for topic, settings := range s.source.Describe(ctx, topics,
		"cleanup.policy", "delete.retention.ms") {
		millis, err := strconv.ParseInt(settings.All["delete.retention.ms"], 10, 64)
		if err == nil && strings.Contains(settings.All["cleanup.policy"], "compact") {
			current[topic] = millis
		} else if previous, known := s.tombstoneMillis[topic]; known && settings.Err != nil {
			current[topic] = previous
		}
	}
	s.tombstoneMillis = current
}

// checkGaps fails if a run may skip a tombstone that the target needs.
func (s *source) checkGaps(ctx context.Context, r *run) error {
	p := r.partition
	if !s.mayMissTombstones(p) {
		return nil
	}
	if r.gaps == nil {
		r.gaps = s.source.Log(p.Topic, p.Partition)
	}
	next := p.next
	for _, record := range r.records {
		removed, err := r.gaps.FirstRemoved(ctx, next, record.Offset)
		if err != nil {
			return readError("source", err)
		}
		if removed < record.Offset {
			return checkExpiry(ctx, r.gaps, removed) // which covers the later gaps too
		}
		next = record.Offset + 1
	}
	return nil
}

// checkExpiry fails if a tombstone may have expired at or after an offset.
func checkExpiry(ctx context.Context, log *partitionLog, offset int64) error {
	end, err := log.ExpiredEnd(ctx)
	if err == nil && end > offset {
		return missedTombstones
	}
	return readError("source", err)
}

func (s *source) mayMissTombstones(p *partition) bool {
	retention, compacted := s.tombstoneMillis[p.Topic]
	if !compacted || p.caughtUpMillis == 0 {
		return false
	}
	if p.firstCopy {
		retention = max(retention, firstCopyMillis)
	}
	return time.Now().UnixMilli()-p.caughtUpMillis >= retention
}

// trackLag follows the copy of a run.
func (p *partition) trackLag() {
	if p.caughtUpMillis == 0 {
		// The tombstone of a value that still exists has its whole retention ahead of it.
		p.caughtUpMillis = time.Now().UnixMilli()
		p.firstCopy = true
	}
	if p.goal.millis != 0 && p.next >= p.goal.end {
		p.reachGoal()
	}
}

func (p *partition) reachGoal() {
	p.caughtUpMillis = max(p.caughtUpMillis, p.goal.millis)
	p.firstCopy = false
	p.goal = goal{}
}

// renewGoals advances the caughtUpMillis of the partitions for which it is old.
func (s *source) renewGoals(ctx context.Context) {
	var due []*partition
	now := time.Now().UnixMilli()
	for _, p := range s.partitions {
		retention, compacted := s.tombstoneMillis[p.Topic]
		if !compacted {
			retention = tombstoneMillisDefault
		}
		if p.consuming && p.caughtUpMillis != 0 && now-p.caughtUpMillis >= retention/goalsPerRetention {
			due = append(due, p)
		}
	}
	for i, err := range eachInParallel(due, func(p *partition) error { return s.renewGoal(ctx, p) }) {
		switch p := due[i]; {
		case err != nil:
			s.pause(p, err)
		case p.goal.millis == 0:
			s.storePosition(p, connect.NoOffset)
		}
	}
}

// renewGoal sets a goal if there is none, and reaches it if no record is left before it.
func (s *source) renewGoal(ctx context.Context, p *partition) error {
	log := s.source.Log(p.Topic, p.Partition)
	if p.goal.millis == 0 {
		now := time.Now().UnixMilli()
		end, err := log.End(ctx)
		if err != nil {
			return readError("source", err)
		}
		p.goal = goal{end: end, millis: now}
	}
	if p.next < p.goal.end {
		stalled := p.goal.checked == p.next
		p.goal.checked = p.next
		if !stalled || !isRemoved(ctx, log, p.next, p.goal.end) {
			return nil
		}
		// Compaction has removed the end of the log, so no run will reveal this gap.
		if s.mayMissTombstones(p) {
			if err := checkExpiry(ctx, log, p.next); err != nil {
				return err
			}
		}
	}
	p.reachGoal()
	return nil
}

// isRemoved reports whether the offsets [from, to) are known to have no record or marker.
func isRemoved(ctx context.Context, log *partitionLog, from, to int64) bool {
	for from < to {
		fetched, next, err := log.fetch(ctx, from, lookupBytes, false)
		if err != nil || next <= from || (len(fetched.Records) > 0 && fetched.Records[0].Offset < to) {
			return false
		}
		from = next
	}
	return true
}
