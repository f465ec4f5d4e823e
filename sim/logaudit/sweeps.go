package logaudit

import (
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
)

// Sweeps describes when a replica's background work next runs.
type Sweeps struct {
	// Retention and Compaction are the wall times of the next visits.
	Retention, Compaction kafka.Timestamp
	// Now is not before any wall time that the broker has read.
	Now                  kafka.Timestamp
	Settings             *config.TopicConfig
	ProducerExpirationMs int64
}

// isLate reports whether a visit is planned for more than a lifetime after a timestamp.
func (s *Sweeps) isLate(visit, since kafka.Timestamp, lifetimeMs int64) bool {
	return visit > s.Now && since > 0 && lifetimeMs >= 0 && int64(visit-since) > lifetimeMs
}

// CheckSweeps returns an error if the files and settings call for work before the next visit.
func (f *Files) CheckSweeps(l *log.Log, r Replica, s Sweeps) error {
	if r.Leader() == kafka.NoBroker || len(f.segments) == 0 {
		return nil
	}
	for _, p := range l.Producers() {
		if p.TransactionStart < 0 && s.isLate(s.Retention, p.LastTimestamp, s.ProducerExpirationMs) {
			return fmt.Errorf("the producer %+v expires before retention runs at %d", p, s.Retention)
		}
	}
	if l.HasOffloaded() {
		return nil
	}
	active := &f.segments[len(f.segments)-1]
	if s.Settings.CleanupCompact && len(active.batches) > 0 && active.batches[0].records > 0 &&
		s.isLate(s.Compaction, active.batches[0].timestamp, s.Settings.MaxCompactionLagMs) {
		return fmt.Errorf("%s exceeds max.compaction.lag.ms before the cleaner runs at %d", active.stem,
			s.Compaction)
	}
	if !r.Leads() || !s.Settings.CleanupDelete {
		return nil
	}
	return f.checkRetention(r.HighWatermark(), s)
}

func (f *Files) checkRetention(highWatermark kafka.Offset, s Sweeps) error {
	oldest, end := &f.segments[0], f.end()
	if len(f.segments) > 1 {
		end = f.segments[1].base
	}
	if oldest.size == 0 || end > highWatermark || s.Retention <= s.Now {
		return nil
	}
	if limit := s.Settings.RetentionBytes; limit >= 0 && f.size()-oldest.size >= limit {
		return fmt.Errorf("%s exceeds retention.bytes, but retention skips it", oldest.stem)
	}
	if s.isLate(s.Retention, oldest.newest(), s.Settings.RetentionMs) {
		return fmt.Errorf("%s exceeds retention.ms before retention runs at %d", oldest.stem, s.Retention)
	}
	return nil
}

// newest returns the latest timestamp of the segment's records, or NoTimestamp.
func (s *segment) newest() kafka.Timestamp {
	newest := kafka.NoTimestamp
	for i := range s.batches {
		if b := &s.batches[i]; b.records > 0 {
			newest = max(newest, b.timestamp)
		}
	}
	return newest
}

// NeedsCompaction reports whether the keys prove that the log exceeds min.cleanable.dirty.ratio. No
// pass can have reached a record whose key also occurs earlier, so all from there on is dirty.
func (f *Files) NeedsCompaction(stable kafka.Offset, settings *config.TopicConfig,
	now kafka.Timestamp) bool {
	keys := map[string]bool{}
	var dirty, total int64
	for i := 0; i+1 < len(f.segments) && f.segments[i+1].base <= stable; i++ {
		s := &f.segments[i]
		if int64(now-s.newest()) < settings.MinCompactionLagMs {
			break
		}
		total += s.size
		if dirty > 0 {
			dirty += s.size
		} else if f.repeatsKey(s, keys) {
			dirty = s.size
			total += s.size // as in Kafka, a partly compacted segment counts as both clean and dirty
		}
	}
	return total > 0 && dirty*1_000_000/total > int64(settings.MinCleanableDirtyRatio)
}

// repeatsKey adds the keys outside transactions to seen, until it meets one for the second time.
func (f *Files) repeatsKey(s *segment, seen map[string]bool) bool {
	data, _ := f.disk.ContentsFrom(s.stem+".log", 0)
	for b, rest, err := batch.Next(data); err == nil; b, rest, err = batch.Next(rest) {
		if b.IsTransactional() || b.IsControl() || b.BaseOffset() < f.start {
			continue
		}
		for records := b.Records(batch.Limits{}); records.Next(); {
			key := string(records.Record().Key)
			if seen[key] {
				return true
			}
			seen[key] = true
		}
	}
	return false
}
