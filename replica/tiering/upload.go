package tiering

import (
	"cmp"
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/remote"
	"odradek/core/task"
)

const (
	// stepBytes is how much is copied between files and memory before other tasks run.
	stepBytes = 256 << 10
	// closedSegmentsMax limits the small local segments that share a commit.
	closedSegmentsMax = 16
)

// upload copies the next closed segments, or else the records that are due. It reports whether more
// may follow. An upload from the active segment does not roll that segment.
func (p *partition) upload(t *task.Task) (bool, error) {
	m := p.term.manifest
	if p.Remote.CopyDisabled {
		p.LimitCleaner(noLimit)
		return false, nil
	}
	if p.isMirror() {
		return p.mirror(t)
	}
	// A mirror has records that compaction has removed from the log. They must not reappear.
	replaceable := !p.Log.HasOffloaded()
	if p.term.rewriteTo > 0 || m.Mirror && replaceable {
		return false, p.rewrite(t)
	}
	p.LimitCleaner(noLimit)
	end := p.uploadEnd(m.End)
	closed := end > m.End
	if !closed {
		end = p.dueEnd(m.End)
	}
	// Below the log start offset, expire restarts the manifest once the ISR has that offset.
	if end == m.End || m.End < p.Log.LogStartOffset() {
		return false, nil
	}
	next, err := p.nextManifest(t)
	if err != nil {
		return false, err
	}
	next.Mirror = false
	err = p.copy(t, &transfer{next: next, end: end, whole: replaceable})
	if errors.Is(err, errCompacted) {
		return false, p.rewrite(t)
	}
	return closed, err
}

// uploadEnd returns the end of the closed segments after an offset that the next transfer copies.
func (p *partition) uploadEnd(end kafka.Offset) kafka.Offset {
	_, backlog := p.Log.ClosedAfter(end)
	limit := min(p.uploadLimit(), p.Log.DueEndAfter(end, p.manager.World.Clock.Wall(),
		log.Retention{Ms: p.Remote.CopyLagMs, Bytes: p.Remote.CopyLagBytes}))
	for range closedSegmentsMax {
		next := p.Log.ClosedEndAfter(end)
		if _, rest := p.Log.ClosedAfter(end); next == kafka.NoOffset || next > limit ||
			backlog-rest >= int64(p.manager.limits.segmentBytes) {
			break
		}
		end = next
	}
	return end
}

// uploadLimit returns the offset below which records can no longer change or be lost.
func (p *partition) uploadLimit() kafka.Offset {
	return min(p.LastStableOffset(), p.Log.DurableEndOffset())
}

// transfer is the upload of the records from next.End to end, as several concurrent segments.
type transfer struct {
	next *remote.Manifest
	end  kafka.Offset
	// producers goes into the last segment, unless that is a mirror's.
	producers []byte
	// whole requires that compaction has removed no record; see errCompacted.
	whole bool
	// repeats, unless nil, omits the batches that change nothing.
	repeats *repeats
	// pending counts the segments that are being stored, and err is the first of their errors.
	pending int
	stored  task.Signal
	err     error
}

// copy uploads a transfer's segments and commits its manifest.
func (p *partition) copy(t *task.Task, x *transfer) error {
	rewrites := p.Log.Rewrites()
	err := p.commitBeforeFirstSegment(t, x.next)
	if err == nil {
		err = p.merge(t, x)
	}
	if err == nil && !x.next.Mirror && x.end > x.next.End {
		x.producers, err = p.producersAt(t, x.end)
	}
	for more := true; more && err == nil && x.err == nil; {
		if more, err = p.copySegment(t, x); !p.term.isCurrent(p) || p.Log.Rewrites() != rewrites {
			err = errChanged
		}
	}
	for x.pending > 0 {
		_ = x.stored.Wait(t, kafka.Never, "uploads to the object store") // no deadline, so no error
	}
	if err = cmp.Or(x.err, err); err == nil {
		err = p.commit(t, x.next)
	}
	if err != nil {
		p.scanForOrphansIn(p.manager.limits.orphanDelay)
		if !isChange(err) && !errors.Is(err, errCompacted) {
			p.counters().copyErrors++
		}
	}
	return err
}

// commitBeforeFirstSegment stores a new manifest while it is still empty, so that an interrupted
// first upload does not look like a lost manifest. One that is really lost stays missing.
func (p *partition) commitBeforeFirstSegment(t *task.Task, next *remote.Manifest) error {
	if next.IsStored() {
		return nil
	}
	_, err := p.manager.bucket.ManifestOrNew(t, p.Partition)
	if errors.Is(err, remote.ErrManifestLost) {
		return nil
	} else if err != nil {
		return err
	}
	empty := next.Next(next.Writer)
	if err := p.commit(t, empty); err != nil {
		return err
	}
	*next = *empty.Next(empty.Writer)
	return nil
}

// copySegment reads the next segment, and starts to store it. It reports whether more follow.
func (p *partition) copySegment(t *task.Task, x *transfer) (more bool, _ error) {
	m := p.manager
	m.transfers.Acquire(t, "other transfers")
	// Retention deletes whole segments, so a remote one must not be longer than the local one.
	end := x.end
	if closed := p.Log.ClosedEndAfter(x.next.End); closed != kafka.NoOffset && !x.next.Mirror {
		end = min(end, closed)
	}
	s, more, err := p.readFor(t, x, x.repeats.after(x.next.End), end, m.limits.segmentBytes)
	if more = more || end < x.end; !more {
		s.Producers = x.producers
	}
	var u *remote.Upload
	if err == nil && len(s.Batches) > 0 {
		u, err = m.bucket.Prepare(t, s, x.next.End, x.next.Writer, m.World.Clock.Wall())
	}
	if errors.Is(err, batch.ErrCorrupt) {
		err = fmt.Errorf("%w: %w", log.ErrCorrupt, err)
		p.ReportReadError(err)
	} else if err == nil && x.whole && (u == nil || (u.Compacted && x.repeats == nil)) {
		err = errCompacted
	}
	if err == nil && u != nil {
		err = m.bucket.Append(t, x.next, u)
	}
	if err != nil || u == nil {
		m.transfers.Release()
		return false, err
	}
	x.pending++
	m.World.Loop.Spawn("upload a segment", func(t *task.Task) {
		err := p.store(t, x, u, s.Batches)
		x.pending, x.err = x.pending-1, cmp.Or(x.err, err)
		m.transfers.Release()
		x.stored.Notify()
	})
	return more, nil
}

// readSegment reads the batches from base to end, until they reach a size. It reports whether more
// follow.
func (p *partition) readSegment(t *task.Task, base, end kafka.Offset, size int) (
	s remote.Segment, more bool, _ error) {
	return p.readFor(t, &transfer{}, base, end, size)
}

// readFor is readSegment without the batches that a transfer omits.
func (p *partition) readFor(t *task.Task, x *transfer, base, end kafka.Offset, size int) (
	s remote.Segment, more bool, _ error) {
	m := p.manager
	s.Batches = m.takeBuffer(t, &m.buffers, min(int64(size), p.bytesAfter(base)))
	offset := base
	for more = true; more && len(s.Batches) < size; t.Yield() {
		data, next, err := p.readLocal(t, s.Batches, offset, end, m.limits.stepBytes)
		if err != nil {
			return s, false, err
		}
		more = len(data) > len(s.Batches) && next < end
		if x.repeats != nil {
			kept, whole := x.repeats.filter(data[len(s.Batches):], offset, end)
			if x.whole && !whole {
				return s, false, errCompacted
			}
			data = data[:len(s.Batches)+kept]
		}
		s.Batches, offset = data, next
	}
	aborted, err := p.Log.AbortedTransactions(t, nil, base, offset)
	if base < p.Log.LocalStartOffset() {
		return s, false, errChanged // a transaction index may have been deleted
	} else if err != nil {
		p.ReportReadError(err)
		return s, false, err
	}
	for _, a := range aborted {
		s.Aborted = append(s.Aborted, remote.AbortedTransaction{ProducerID: a.ProducerID,
			FirstOffset: a.FirstOffset, LastOffset: a.LastOffset})
	}
	return s, more, nil
}

// producersAt returns the producer state at a batch boundary.
func (p *partition) producersAt(t *task.Task, end kafka.Offset) ([]byte, error) {
	producers, err := p.Log.ProducerSnapshotAt(t, end)
	if err != nil {
		p.ReportReadError(err)
	}
	return producers, err
}

// store puts a segment within the quota, and recycles its buffer.
func (p *partition) store(t *task.Task, x *transfer, u *remote.Upload, buffer []byte) error {
	m := p.manager
	needed := func() bool { return x.err == nil && p.term.isCurrent(p) }
	if !m.awaitQuota(t, copying, u.Entry.Size, needed) {
		return errChanged
	}
	m.World.Trace.Event(UploadEvent, p.Topic, int64(p.Partition.Partition), int64(u.Entry.Base))
	p.counters().copyRequests++
	reusable, err := m.bucket.Put(t, x.next, u)
	if err == nil {
		p.counters().copyBytes += u.Entry.Bytes
	}
	if reusable && len(m.buffers) < m.transfers.Limit() {
		m.buffers, m.buffersUsedAt = append(m.buffers, buffer[:0]), t.Now()
	}
	return err
}
