package partitions

import (
	"errors"
	"time"

	"odradek/core/compact"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica"
)

// cleanerBackoffMin is the least that the cleaner sleeps when it has found nothing to do:
// log.cleaner.backoff.ms may be 0.
const cleanerBackoffMin = 10 * time.Millisecond

// CompactionLoop compacts the dirtiest of the shard's logs, one after the other, in small
// steps beside the traffic. Source: Kafka, LogCleaner.CleanerThread.
func (s *Table) CompactionLoop(t *task.Task) {
	s.cleaner = log.NewCleaner(s.store.Logs, s.World.Random.Fork("cleaner"), s.cleanerConfig())
	for s.DiskError == nil && !s.Stopping {
		if !s.cleanDirtiest(t) {
			s.cleaner.Rest()
			backoff := kafka.Milliseconds(s.Node.Cleaner.BackoffMs)
			t.Sleep(max(backoff, cleanerBackoffMin))
		}
	}
}

// cleanerConfig is the shard's part of what the node's settings give the cleaner.
func (s *Table) cleanerConfig() log.CleanerConfig {
	c, shards := &s.Node.Cleaner, int64(s.World.Shards.Count())
	config := log.CleanerConfig{KeyMapBytes: c.DedupeBytes / shards,
		LoadFactor: compact.LoadFactor(c.LoadFactor), ReadBytes: c.ReadBytes / shards}
	if c.BytesPerSecondMax > 0 {
		config.BytesPerSecondMax = max(c.BytesPerSecondMax/shards, 1)
	}
	return config
}

// cleanDirtiest compacts the log of which the largest part is new, and reports whether
// it got any further.
func (s *Table) cleanDirtiest(t *task.Task) bool {
	hosted, dirt, err := s.dirtiest()
	if err != nil || hosted == nil {
		s.cleaningFailed(hosted, err)
		return false
	}
	size := hosted.Log.SizeBytes()
	cleaned, err := s.cleaner.CleanReplica(t, hosted.Log, dirt, hosted.HoldsTombstones)
	if err != nil {
		hosted.ReportReadError(err)
		s.cleaningFailed(hosted, err)
		return false
	}
	s.World.Trace.Event("compacted", hosted.Topic, int64(cleaned.From), int64(cleaned.End))
	s.World.Trace.Sometimes("cleaner: a pass makes the log smaller", hosted.Log.SizeBytes() < size)
	if lagging := hosted.OutOfSync(); len(lagging) > 0 && hosted.Leads() && hosted.Log.HoldsExpired() {
		s.World.Log.Warn("keeping expired tombstones and transaction markers for an out-of-sync replica",
			"topic", hosted.Topic, "partition", hosted.Partition.Partition, "broker", lagging[0],
			"remedy", "let the broker catch up, or reassign its replicas with `odradek cluster drain`")
	}
	return cleaned.End > cleaned.From
}

// dirtiest finds the log that is due and of which the largest part is new. A log that
// could not be compacted in time otherwise is rolled.
func (s *Table) dirtiest() (found *Hosted, most log.Dirt, err error) {
	now := s.World.Clock.Wall()
	for _, hosted := range s.All() {
		if hosted.Retired || hosted.Truncating || hosted.Role() == replica.Offline {
			continue
		}
		if hosted.Log.HoldsExpired() && !hosted.HoldsTombstones() {
			hosted.Log.ReleaseExpired()
		}
		if err := hosted.Log.RollForCompaction(now); err != nil {
			return hosted, most, err
		}
		d := hosted.Log.Dirt(now, hosted.LastStableOffset())
		if d.Due() && (found == nil || d.Ratio() > most.Ratio()) {
			found, most = hosted, d
		}
	}
	return found, most, nil
}

// cleaningFailed decides what an error of the cleaner means. A log that can't be read
// is left as it is, for good or for a while, and a person is told. One that went away,
// or a disk without room, is looked at again later.
func (s *Table) cleaningFailed(hosted *Hosted, err error) {
	switch {
	case err == nil || errors.Is(err, log.ErrInterrupted) || s.Stopping:
	case errors.Is(err, log.ErrUncleanable) || errors.Is(err, log.ErrPutOff):
		s.World.Trace.Event("can't be compacted", hosted.Topic, int64(hosted.Partition.Partition), 0)
		s.Notify(err)
	default:
		s.DiskFailed(err)
	}
}

// ConfigureCleaner applies the current node settings to the log cleaner.
func (s *Table) ConfigureCleaner() {
	if s.cleaner != nil {
		s.cleaner.SetConfig(s.cleanerConfig())
	}
}
