package mirror

import (
	"context"
	"strconv"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
)

// The target keeps a deleted key forever if compaction removes the tombstone before it is copied. A
// broker keeps a tombstone for delete.retention.ms after the compaction that removes the key's
// value. So no tombstone that the target needs has expired until that long after caughtUpMillis.
// Later, a partition stops at the first compacted offset, unless the broker rules out a tombstone.

// advancesPerRetention is how often caughtUpMillis advances within delete.retention.ms, as long
// as delayInterval permits. Each advance stores an offset, even for an idle partition.
const advancesPerRetention = 24

const missedTombstones divergence = "the mirror lagged by more than delete.retention.ms, so " +
	"tombstones may have expired before they were copied"

// updateCompaction updates tombstoneMillis. A topic that cannot be described keeps its entry, or
// else is added to undescribed.
func (s *source) updateCompaction(sources map[string]describedSettings) {
	current, undescribed := map[string]int64{}, map[string]bool{}
	for topic, settings := range sources {
		millis, err := strconv.ParseInt(settings.All["delete.retention.ms"], 10, 64)
		if err == nil && strings.Contains(settings.All["cleanup.policy"], "compact") {
			current[topic] = millis
		} else if previous, known := s.tombstoneMillis[topic]; known && settings.Err != nil {
			current[topic] = previous
		} else if settings.Err != nil {
			undescribed[topic] = true
		}
	}
	since := map[string]int64{}
	for topic, millis := range current {
		since[topic] = time.Now().UnixMilli()
		if previous, known := s.tombstoneMillis[topic]; known && previous == millis {
			since[topic] = s.tombstoneSince[topic]
		}
	}
	s.tombstoneMillis, s.tombstoneSince, s.undescribed = current, since, undescribed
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
		if removed < record.Offset && s.mayBeCompactedAt(r.gaps, removed) {
			return checkExpiry(ctx, r.gaps, removed) // which covers the later gaps too
		}
		next = record.Offset + 1
	}
	return nil
}

// mayBeCompactedAt reports whether compaction may have caused a gap. A recovery from a bucket also
// leaves one, which is no sign that an undescribed topic is compacted.
func (s *source) mayBeCompactedAt(log *partitionLog, gapStart int64) bool {
	return !s.undescribed[log.Topic] || !log.isSkipped(gapStart)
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
	if s.undescribed[p.Topic] {
		retention, compacted = gateway.TombstoneMillisDefault, true
	}
	if !compacted || p.caughtUpMillis == 0 {
		return false
	}
	if p.lowestRetention != nil {
		retention = min(retention, *p.lowestRetention)
	}
	if p.firstCopy {
		retention = max(retention, gateway.FirstLoadMillis)
	}
	return time.Now().UnixMilli()-p.caughtUpMillis >= retention
}

// noteRetention lowers p.lowestRetention to the topic's current setting.
func (s *source) noteRetention(p *partition) {
	current, compacted := s.tombstoneMillis[p.Topic]
	if compacted && (p.lowestRetention == nil || current < *p.lowestRetention) {
		p.lowestRetention = new(current)
	}
}

// advanceCaughtUp moves caughtUpMillis to a goal that the partition has reached, if that is due.
func (s *source) advanceCaughtUp(ctx context.Context, p *partition, reached goal) {
	s.noteRetention(p)
	if !s.isAdvanceDue(p, reached.millis) || !p.consuming || p.caughtUpMillis == 0 {
		return
	}
	log := s.source.Log(p.Topic, p.Partition)
	if p.next < reached.end && s.mayMissTombstones(p) && s.mayBeCompactedAt(log, p.next) {
		// Compaction has removed the end of the log, so no run will reveal this gap.
		if err := checkExpiry(ctx, log, p.next); err != nil {
			s.pause(p, err)
			return
		}
	}
	s.setCaughtUp(p, reached.millis)
	s.storePosition(p, connect.NoOffset)
}

// isAdvanceDue reports whether to move caughtUpMillis to a time.
func (s *source) isAdvanceDue(p *partition, millis int64) bool {
	retention := int64(gateway.TombstoneMillisDefault) // the topic may be compacted later
	if p.lowestRetention != nil {
		retention = *p.lowestRetention
	}
	if s.tombstoneMillis[p.Topic] > retention && millis > s.tombstoneSince[p.Topic] {
		return millis > p.caughtUpMillis // an operator raises the setting before a long stop
	}
	return millis-p.caughtUpMillis > retention/advancesPerRetention
}

// setCaughtUp moves caughtUpMillis to a time. A raised retention counts only if it preceded that.
func (s *source) setCaughtUp(p *partition, millis int64) {
	p.caughtUpMillis = millis
	p.firstCopy = false
	if millis > s.tombstoneSince[p.Topic] {
		p.lowestRetention = nil
		s.noteRetention(p)
	}
}
