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

// cleanerPauseMin is the least that the cleaner sleeps when it has found nothing to do:
// log.cleaner.backoff.ms may be 0.
const cleanerPauseMin = 10 * time.Millisecond

// CompactionLoop compacts the dirtiest of the shard's logs, one after the other, in small
// steps beside the traffic. Source: Kafka, LogCleaner.CleanerThread.
func (s *Table) CompactionLoop(t *task.Task) {
	s.cleaner = log.NewCleaner(s.store.Logs, s.World.Random.Fork("cleaner"), s.cleanerConfig())
	for s.DiskError == nil && !s.Stopping {
		if !s.cleanDirtiest(t) {
			s.cleaner.Rest()
			backoff := kafka.Milliseconds(s.Node.Cleaner.BackoffMs)
			t.Sleep(max(backoff, cleanerPauseMin))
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
	host, dirt, err := s.dirtiest()
	if err != nil || host == nil {
		s.cleaningFailed(host, err)
		return false
	}
	size := host.Log.SizeBytes()
	cleaned, err := s.cleaner.CleanReplica(t, host.Log, dirt, host.HoldsTombstones)
	if err != nil {
		host.ReportReadError(err)
		s.cleaningFailed(host, err)
		return false
	}
	s.World.Trace.Event("compacted", host.Topic, int64(cleaned.From), int64(cleaned.End))
	s.World.Trace.Sometimes("cleaner: a pass makes the log smaller", host.Log.SizeBytes() < size)
	if lagging := host.OutOfSync(); len(lagging) > 0 && host.Leads() && host.Log.HoldsExpired() {
		s.World.Log.Warn("keeping expired tombstones and transaction markers for an out-of-sync replica",
			"topic", host.Topic, "partition", host.Partition.Partition, "broker", lagging[0],
			"remedy", "let the broker catch up, or reassign its replicas with `odradek cluster drain`")
	}
	return cleaned.End > cleaned.From
}

// dirtiest finds the log that is due and of which the largest part is new. A log that
// could not be compacted in time otherwise is rolled.
func (s *Table) dirtiest() (found *Hosted, most log.Dirt, err error) {
	now := s.World.Clock.Wall()
	for _, host := range s.All() {
		if host.Retired || host.Truncating || host.Role() == replica.Offline {
			continue
		}
		if host.Log.HoldsExpired() && !host.HoldsTombstones() {
			host.Log.ReleaseExpired()
		}
		if err := host.Log.RollForCompaction(now); err != nil {
			return host, most, err
		}
		d := host.Log.Dirt(now, host.LastStableOffset())
		if d.Due() && (found == nil || d.Ratio() > most.Ratio()) {
			found, most = host, d
		}
	}
	return found, most, nil
}

// cleaningFailed decides what an error of the cleaner means. A log that can't be read
// is left as it is, for good or for a while, and a person is told. One that went away,
// or a disk without room, is looked at again later.
func (s *Table) cleaningFailed(host *Hosted, err error) {
	switch {
	case err == nil || errors.Is(err, log.ErrInterrupted) || s.Stopping:
	case errors.Is(err, log.ErrUncleanable) || errors.Is(err, log.ErrPutOff):
		s.World.Trace.Event("can't be compacted", host.Topic, int64(host.Partition.Partition), 0)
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
