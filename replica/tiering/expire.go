package tiering

import (
	"math"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// Records leave the bucket in three steps, each of which is durable before the next:
//
//	the ISR stores a log start offset -> the manifest drops the segments -> they are deleted
//
// A reader with an outdated manifest finds an object missing, and reads the manifest again.

const (
	// orphanDelay is the time from a failed upload or an election to a scan for orphans. A request
	// that has timed out may take effect until then.
	orphanDelay = 5 * time.Minute
	// orphanInterval is the time from any commit to such a scan, which finds what deposed leaders have
	// uploaded even later.
	orphanInterval = 6 * time.Hour
)

// expire applies the total retention, and removes deleted records from the manifest.
func (p *partition) expire(t *task.Task) error {
	r, m := &p.term, p.term.manifest
	start, err := p.retainedStart(t, m)
	if err != nil {
		return err
	} else if !r.isCurrent(p) {
		return errChanged
	}
	// An earlier leader may have deleted more than this replica knows of.
	if start = min(max(start, m.Start), p.HighWatermark()); start > p.Log.LogStartOffset() {
		before := p.Log.LogStartOffset()
		// After a timeout the records stay deleted, and a later call finds the new low watermark.
		_, _ = p.DeleteRecords(t, start, t.Now().Plus(p.manager.interval()))
		p.LogRetention(before)
	}
	if start = p.LowWatermark(); start <= m.Start || r.rewriteTo > 0 {
		return nil
	}
	start = p.neededStart(start)
	if start <= m.Start {
		return nil
	}
	next, err := p.nextManifest(t)
	if err == nil {
		err = p.manager.bucket.Trim(t, next, start)
	}
	if err == nil {
		err = p.commit(t, next)
	}
	if err != nil {
		p.counters().deleteErrors++
		p.scanForOrphansIn(p.manager.limits.orphanDelay)
		return err
	}
	before, after := m.Total(), next.Total()
	r.expired.Segments += before.Segments - after.Segments
	r.expired.Bytes += before.Bytes - after.Bytes
	return nil
}

// retainedStart returns the end of the segments that exceed retention.ms or retention.bytes. A log
// without offloaded records applies them itself.
func (p *partition) retainedStart(t *task.Task, m *remote.Manifest) (kafka.Offset, error) {
	limit, start := p.Retention, p.Log.LogStartOffset()
	if !p.Log.HasOffloaded() || len(m.Entries) == 0 {
		return start, nil
	}
	excess := m.Total().Bytes - limit.Bytes
	if limit.Bytes >= 0 && excess+p.Log.SizeBytes() >= m.Entries[0].Bytes {
		local, err := p.Log.BytesFrom(t, m.End) // records that are in both places count once
		if err != nil {
			p.ReportReadError(err)
			return start, err
		}
		excess += local
	}
	age := ageLimit{now: p.manager.Clock.Expiry(), limitMs: limit.Ms,
		skippedMs:     p.manager.Clock.SkippedMs(limit.Ms),
		logAppendTime: p.Rules.TimestampType == batch.LogAppendTime}
	err := p.manager.bucket.Walk(t, m, 0, func(e remote.Entry) remote.Step {
		if e.Level > 0 && e.End > start {
			return remote.Enter
		}
		if e.End > start && (limit.Bytes < 0 || excess < e.Bytes || age.hasUndated) {
			if age.defers(&e) {
				return remote.Skip
			}
			if !age.isExceededBy(&e) {
				return remote.Stop
			}
		}
		start, excess = max(start, e.End), excess-e.Bytes
		return remote.Skip
	})
	if limit != p.Retention {
		return 0, errChanged
	}
	return start, err
}

func (p *partition) scanForOrphansIn(delay time.Duration) {
	p.term.orphansAt = min(p.term.orphansAt, p.manager.World.Loop.Now().Plus(delay))
}

// deleteOrphans deletes expired segments, and all orphans if a scan is due.
func (p *partition) deleteOrphans(t *task.Task) error {
	r, m := &p.term, p.term.manifest
	all, through := t.Now() >= r.orphansAt, kafka.Offset(math.MaxInt64)
	if !all && r.expired.Segments == 0 {
		return nil
	} else if !all {
		through = m.Start
	}
	next, err := p.nextManifest(t)
	if err != nil {
		return err
	}
	m, deleted, err := p.manager.bucket.DeleteOrphans(t, m, next.Writer, through)
	if p.counters().deleteRequests += int64(deleted); err != nil {
		p.counters().deleteErrors++
		return err
	}
	r.manifest, p.seen, r.expired = m, m, remote.Entry{}
	if all {
		r.orphansAt = kafka.Never
	}
	if deleted > 0 { // the listing may have been stale
		p.scanForOrphansIn(p.manager.limits.orphanInterval)
	}
	return nil
}

// freeSpace applies the retention to a full store. That may reject even a commit, so it deletes
// the expired segments first. The ISR has stored a log start offset above them.
func (p *partition) freeSpace(t *task.Task) error {
	r, m := &p.term, p.term.manifest
	if !r.isCurrent(p) {
		return errChanged
	}
	end := m.Start
	if !m.Mirror && r.rewriteTo == 0 { // a recovery needs all of a mirror, and else the last segment
		end = max(end, min(p.neededStart(p.LowWatermark()), m.End-1))
	}
	if end > r.freedTo {
		if err := p.deleteThrough(t, end); err != nil {
			return err
		}
	}
	if err := p.expire(t); err != nil {
		return err
	}
	return p.deleteOrphans(t)
}

// deleteThrough deletes segments up to an offset without a commit, if the manifest is unchanged.
func (p *partition) deleteThrough(t *task.Task, end kafka.Offset) error {
	bucket := p.manager.bucket
	keys, err := bucket.SegmentsThrough(t, remote.PartitionPrefix(p.Partition), end)
	if err != nil {
		return err
	}
	if len(keys) == 0 {
		p.term.freedTo = end
		return nil
	}
	if err := p.checkCurrent(t, p.term.manifest); err != nil {
		return err
	}
	p.counters().deleteRequests += int64(len(keys))
	return bucket.DeleteAll(t, keys)
}
