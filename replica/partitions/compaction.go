package partitions

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"odradek/controller"
	"odradek/core/compact"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/order"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

// cleanerBackoffMin is the minimum sleep of an idle cleaner, because log.cleaner.backoff.ms may be
// 0.
const cleanerBackoffMin = 10 * time.Millisecond

// CompactionLoop repeatedly compacts the shard's dirtiest log, in small steps between requests.
// Source: Kafka, LogCleaner.CleanerThread.
func (tbl *Table) CompactionLoop(t *task.Task) {
	random := tbl.World.Random.Fork("cleaner")
	for tbl.DiskError == nil && !tbl.Stopping {
		if tbl.cleaner == nil {
			tbl.cleaner = log.NewCleaner(&log.Home{Clock: tbl.World.Clock}, random, tbl.cleanerConfig())
		}
		if !tbl.cleanDirtiest(t) {
			tbl.cleaner.Rest()
			backoff := kafka.Milliseconds(tbl.Node.Cleaner.BackoffMs)
			t.Sleep(max(backoff, cleanerBackoffMin))
		}
	}
}

// cleanerConfig returns this shard's share of the node's cleaner limits.
func (tbl *Table) cleanerConfig() log.CleanerConfig {
	c, shards := &tbl.Node.Cleaner, int64(tbl.World.Shards.Count())
	config := log.CleanerConfig{KeyMapBytes: tbl.keyMapBytes(),
		LoadFactor: compact.LoadFactor(c.LoadFactor), ReadBytes: c.ReadBytes / shards}
	if c.BytesPerSecondMax > 0 {
		config.BytesPerSecondMax = max(c.BytesPerSecondMax/shards, 1)
	}
	return config
}

// keyMapBytes returns this shard's share of log.cleaner.dedupe.buffer.size. The default size is
// reduced to fit the node's memory limit, but an explicit setting is not.
func (tbl *Table) keyMapBytes() int64 {
	bytes := tbl.Node.Cleaner.DedupeBytes / int64(tbl.World.Shards.Count())
	_, source, _ := controller.ViewOf(tbl.Context).Layers().BrokerValue(config.CleanerDedupeBufferSize)
	if source != config.FromDefault {
		return bytes
	}
	return int64(tbl.MemoryShare(shard.CleanerMemoryDivisor, int(bytes)))
}

// cleanedPerScanDivisor keeps the cost of choosing logs linear: after a scan, the cleaner compacts
// this fraction of the eligible logs.
const cleanedPerScanDivisor = 8

// cleanDirtiest compacts the logs with the highest dirty ratios and reports whether it made
// progress.
func (tbl *Table) cleanDirtiest(t *task.Task) (progress bool) {
	eligible := tbl.dirtiest(t)
	for i, one := range eligible {
		stopped := tbl.cleaner == nil || tbl.DiskError != nil || tbl.Stopping
		if stopped || i > len(eligible)/cleanedPerScanDivisor {
			break
		}
		if tbl.cleanIfDue(t, one.hosted) {
			progress = true
		}
	}
	return progress
}

func (tbl *Table) cleanIfDue(t *task.Task, hosted *Hosted) bool {
	dirt := hosted.Log.Dirt(hosted.compactionTime(), hosted.cleanableEnd())
	if !hosted.isMaintainable() || !dirt.Due() { // the log changed while tbl.dirtiest was yielding
		return false
	}
	cleaner, progress := tbl.cleaner, false
	hosted.compacting = true
	if !tbl.store.Attempt(t, storage.Step{Name: "compact a log", Dirs: hosted.dirs(),
		Work: func(t *task.Task) {
			progress = tbl.clean(t, cleaner, hosted, dirt)
			hosted.compacting = false
		}}) {
		tbl.cleaner = nil // the pass continues in the background and still uses this cleaner
		return true
	}
	return progress
}

// clean runs one pass and reports whether it made progress.
func (tbl *Table) clean(t *task.Task, cleaner *log.Cleaner, hosted *Hosted, dirt log.Dirt) bool {
	size := hosted.Log.SizeBytes()
	cleaned, err := cleaner.Clean(t, hosted.Log, dirt, hosted.HoldsTombstones)
	if err != nil {
		hosted.ReportReadError(err)
		tbl.cleaningFailed(hosted, err)
		return false
	}
	tbl.World.Trace.Event("compacted", hosted.Topic, int64(cleaned.From), int64(cleaned.End))
	tbl.World.Trace.Sometimes("cleaner: a pass makes the log smaller", hosted.Log.SizeBytes() < size)
	if lagging := hosted.OutOfSync(); len(lagging) > 0 && hosted.Leads() && hosted.Log.HoldsExpired() {
		tbl.World.Log.Warn(
			"keeping expired tombstones and transaction markers for an out-of-sync replica",
			"topic", hosted.Topic, "partition", hosted.Partition.Partition, "broker", lagging[0],
			"remedy", fmt.Sprintf("let the broker catch up, or reassign its replicas with "+
				"`odradek cluster drain %d --execute`", lagging[0]))
	}
	if m := cleaned.Malformed; m.Batches > 0 {
		tbl.World.Log.Warn("compaction keeps a malformed batch, which a faulty producer has written",
			"topic", hosted.Topic, "partition", hosted.Partition.Partition, "batches", m.Batches,
			"first_offset", int64(m.First), "last_offset", int64(m.Last), "error", m.Cause,
			"remedy", fmt.Sprintf("let consumers that stop at it continue at offset %d", m.Last+1))
	}
	return cleaned.End > cleaned.From
}

type dirtyLog struct {
	hosted *Hosted
	ratio  int64
}

// dirtiest returns the eligible logs by descending dirty ratio. It rolls logs that would otherwise
// exceed the maximum compaction lag.
func (tbl *Table) dirtiest(t *task.Task) (found []dirtyLog) {
	for hosted := range tbl.due(t, compactionSweep) {
		if !hosted.isMaintainable() {
			hosted.skipUntil(compactionSweep, log.NeverDue)
			continue
		}
		if hosted.compacting || hosted.Dir.IsUnresponsive() {
			continue // a later sweep visits it again
		}
		now := hosted.compactionTime()
		if hosted.Log.HoldsExpired() && !hosted.HoldsTombstones() {
			hosted.Log.ReleaseExpired()
		}
		if err := hosted.Log.RollForCompaction(now); err != nil {
			tbl.cleaningFailed(hosted, err)
			return nil
		}
		d := hosted.Log.Dirt(now, hosted.cleanableEnd())
		if d.Due() {
			found = append(found, dirtyLog{hosted, d.Ratio()})
		}
		deadline := hosted.Log.CompactionDeadline(tbl.Clock.Wall(), hosted.cleanableEnd())
		hosted.skipUntil(compactionSweep, deadline)
	}
	order.SortStable(found, func(a, b dirtyLog) int { return cmp.Compare(b.ratio, a.ratio) })
	return found
}

// cleaningFailed handles a cleaner error. An unreadable log is reported and skipped, temporarily or
// permanently. An interrupted pass or a full disk is retried later.
func (tbl *Table) cleaningFailed(hosted *Hosted, err error) {
	switch {
	case err == nil || errors.Is(err, log.ErrInterrupted) || tbl.Stopping:
	case errors.Is(err, env.ErrNotExist) && hosted.Log.DeletedEnd() > 0:
		// The oldest segments were deleted by hand, and the repair is about to drop them.
	case errors.Is(err, log.ErrUncleanable) || errors.Is(err, log.ErrPutOff):
		tbl.World.Trace.Event("can't be compacted", hosted.Topic, int64(hosted.Partition.Partition), 0)
		tbl.Notify(err)
	default:
		hosted.Dir.Fail(err)
	}
}

// ConfigureCleaner applies the current node settings to the log cleaner.
func (tbl *Table) ConfigureCleaner() {
	if tbl.cleaner != nil {
		tbl.cleaner.SetConfig(tbl.cleanerConfig())
	}
}
