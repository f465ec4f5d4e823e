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

// cleanerBackoffMin is the minimum sleep of an idle cleaner, because log.cleaner.backoff.ms may be
// 0.
const cleanerBackoffMin = 10 * time.Millisecond

// CompactionLoop repeatedly compacts the shard's dirtiest log, in small steps between requests.
// Source: Kafka, LogCleaner.CleanerThread.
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

// cleanerConfig returns this shard's share of the node's cleaner limits.
func (s *Table) cleanerConfig() log.CleanerConfig {
	c, shards := &s.Node.Cleaner, int64(s.World.Shards.Count())
	config := log.CleanerConfig{KeyMapBytes: c.DedupeBytes / shards,
		LoadFactor: compact.LoadFactor(c.LoadFactor), ReadBytes: c.ReadBytes / shards}
	if c.BytesPerSecondMax > 0 {
		config.BytesPerSecondMax = max(c.BytesPerSecondMax/shards, 1)
	}
	return config
}

// cleanDirtiest compacts the log with the highest dirty ratio and reports whether it made progress.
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

// dirtiest returns the eligible log with the highest dirty ratio. It rolls logs that would
// otherwise exceed the maximum compaction lag.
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

// cleaningFailed handles a cleaner error. An unreadable log is reported and skipped, temporarily or
// permanently. An interrupted pass or a full disk is retried later.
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
