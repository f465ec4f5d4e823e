package partitions

import (
	"errors"
	"time"

	"odradek/broker/internal/shard"
	"odradek/broker/internal/storage"
	"odradek/core/compact"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// cleanerBackoffMin is the minimum sleep of an idle cleaner, because log.cleaner.backoff.ms may be
// 0.
const cleanerBackoffMin = 10 * time.Millisecond

// CompactionLoop repeatedly compacts the shard's dirtiest log, in small steps between requests.
// Source: Kafka, LogCleaner.CleanerThread.
func (s *Table) CompactionLoop(t *task.Task) {
	random := s.World.Random.Fork("cleaner")
	for s.DiskError == nil && !s.Stopping {
		if s.cleaner == nil {
			s.cleaner = log.NewCleaner(&log.Home{Clock: s.World.Clock}, random, s.cleanerConfig())
		}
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
	config := log.CleanerConfig{KeyMapBytes: s.keyMapBytes(),
		LoadFactor: compact.LoadFactor(c.LoadFactor), ReadBytes: c.ReadBytes / shards}
	if c.BytesPerSecondMax > 0 {
		config.BytesPerSecondMax = max(c.BytesPerSecondMax/shards, 1)
	}
	return config
}

// keyMapBytes returns this shard's share of log.cleaner.dedupe.buffer.size. The memory limit lowers
// only the default.
func (s *Table) keyMapBytes() int64 {
	bytes := s.Node.Cleaner.DedupeBytes / int64(s.World.Shards.Count())
	_, source, _ := s.View(s.Image).Layers().BrokerValue(config.CleanerDedupeBufferSize)
	if source != config.FromDefault {
		return bytes
	}
	return int64(s.MemoryShare(shard.CleanerMemoryDivisor, int(bytes)))
}

// cleanDirtiest compacts the log with the highest dirty ratio and reports whether it made progress.
func (s *Table) cleanDirtiest(t *task.Task) bool {
	hosted, err := s.dirtiest(t)
	if err != nil || hosted == nil {
		s.cleaningFailed(hosted, err)
		return false
	}
	dirt := hosted.Log.Dirt(s.World.Clock.Wall(), hosted.LastStableOffset())
	if !hosted.isMaintainable() || !dirt.Due() { // it changed while the search yielded
		return false
	}
	cleaner, progress := s.cleaner, false
	hosted.compacting = true
	if !s.store.Attempt(t, storage.Step{Name: "compact a log", Dirs: hosted.dirs(),
		Work: func(t *task.Task) {
			progress = s.clean(t, cleaner, hosted, dirt)
			hosted.compacting = false
		}}) {
		s.cleaner = nil // the detached pass keeps its buffers
		return true
	}
	return progress
}

// clean runs one pass and reports whether it made progress.
func (s *Table) clean(t *task.Task, cleaner *log.Cleaner, hosted *Hosted, dirt log.Dirt) bool {
	size := hosted.Log.SizeBytes()
	cleaned, err := cleaner.CleanReplica(t, hosted.Log, dirt, hosted.HoldsTombstones)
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
func (s *Table) dirtiest(t *task.Task) (found *Hosted, err error) {
	var most log.Dirt
	for hosted := range s.due(t, compactionSweep) {
		if !hosted.isMaintainable() {
			hosted.skipUntil(compactionSweep, log.NeverDue)
			continue
		}
		if hosted.compacting || hosted.Dir.IsUnresponsive() {
			continue // it stays due
		}
		now := s.World.Clock.Wall()
		if hosted.Log.HoldsExpired() && !hosted.HoldsTombstones() {
			hosted.Log.ReleaseExpired()
		}
		if err := hosted.Log.RollForCompaction(now); err != nil {
			return hosted, err
		}
		d := hosted.Log.Dirt(now, hosted.LastStableOffset())
		if d.Due() && (found == nil || d.Ratio() > most.Ratio()) {
			found, most = hosted, d
		}
		hosted.skipUntil(compactionSweep, hosted.Log.CompactionDeadline(now, hosted.LastStableOffset()))
	}
	return found, nil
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
		hosted.Dir.Fail(err)
	}
}

// ConfigureCleaner applies the current node settings to the log cleaner.
func (s *Table) ConfigureCleaner() {
	if s.cleaner != nil {
		s.cleaner.SetConfig(s.cleanerConfig())
	}
}
