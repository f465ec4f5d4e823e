package tiering

import (
	"cmp"
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/remote"
	"odradek/core/task"
)

// Prompt uploads leave small segments at the end of a manifest, which a later upload merges. It
// downloads them, because the local log may be compacted by then. The replaced objects are orphans.

// mergedMin is the least number of segments that are merged. The result must be half as many times
// as large as each of them, so a record is uploaded again only when its segment grows fourfold.
const mergedMin = 8

// mergeCount returns how many of the last entries to merge, or 0.
func mergeCount(entries []remote.Entry, l *limits, eligible func(remote.Entry) bool) (count int) {
	growth := int64(max(l.mergedMin/2, 2))
	var total, largest int64
	for i, e := range slices.Backward(entries) {
		total += e.Bytes
		largest = max(largest, e.Bytes)
		if e.Level > 0 || total > int64(l.segmentBytes) || !eligible(e) {
			break
		}
		if n := len(entries) - i; n >= l.mergedMin && total >= growth*largest {
			count = n
		}
	}
	return count
}

// mayMerge reports whether a segment may be merged with all later ones.
func (p *partition) mayMerge(m *remote.Manifest, e remote.Entry) bool {
	if e.IsGap() || e.Base < max(m.Start, m.RestoredEnd, p.Log.LocalStartOffset(), p.term.mergeFrom) {
		return false
	}
	// Retention deletes whole segments, so a remote one must not be longer than the local one.
	return m.Mirror || p.Log.ClosedEndAfter(e.Base) == p.Log.ClosedEndAfter(m.End-1)
}

// merge replaces the last segments of a transfer's manifest by one, if enough are small.
func (p *partition) merge(t *task.Task, x *transfer) error {
	m, next := p.manager, x.next
	count := mergeCount(next.Entries, &m.limits,
		func(e remote.Entry) bool { return p.mayMerge(next, e) })
	if count == 0 {
		return nil
	}
	m.transfers.Acquire(t, "other transfers")
	defer m.transfers.Release()
	kept := len(next.Entries) - count
	run := next.Entries[kept:]
	s, err := p.concatenate(t, next, run)
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, remote.ErrCorrupt) {
		p.term.mergeFrom = next.End // a mirror is then rewritten
		m.World.Log.Warn("cannot merge small remote segments", p.LogAttrs("error", err,
			"remedy", "run `odradek remote verify "+p.Topic+"`")...)
	}
	if err != nil {
		return nil // new records must not wait for old ones
	}
	u, err := m.bucket.Prepare(t, s, run[0].Base, next.Writer, run[count-1].Uploaded)
	if err != nil {
		return err
	}
	if err := p.store(t, x, u, s.Batches); err != nil {
		return err
	}
	m.World.Trace.Sometimes("small remote segments are merged", true)
	next.Entries = append(next.Entries[:kept], u.Entry)
	return nil
}

// concatenate downloads consecutive segments as one.
func (p *partition) concatenate(t *task.Task, m *remote.Manifest, run []remote.Entry) (
	all remote.Segment, _ error) {
	var size int64
	for _, e := range run {
		size += e.Bytes
	}
	all.Batches = p.manager.takeBuffer(t, &p.manager.buffers, size)
	for _, e := range run {
		s, err := p.manager.bucket.Download(t, m, e, nil)
		if err != nil {
			return all, err
		}
		all.Batches = append(all.Batches, s.Batches...)
		all.Aborted = append(all.Aborted, s.Aborted...)
		all.Producers = s.Producers
	}
	all.Aborted = distinctAborted(all.Aborted)
	return all, nil
}

// distinctAborted lists each transaction once, in the order of the markers. A repaired segment may
// give its own end for a later marker, so the highest last offset counts.
func distinctAborted(all []remote.AbortedTransaction) []remote.AbortedTransaction {
	type aborted = remote.AbortedTransaction
	byStart := func(a, b aborted) int {
		return cmp.Or(cmp.Compare(a.FirstOffset, b.FirstOffset), cmp.Compare(a.ProducerID, b.ProducerID))
	}
	byEnd := func(a, b aborted) int { return cmp.Compare(a.LastOffset, b.LastOffset) }
	slices.SortFunc(all, func(a, b aborted) int { return cmp.Or(byStart(a, b), byEnd(b, a)) })
	all = slices.CompactFunc(all, func(a, b aborted) bool { return byStart(a, b) == 0 })
	slices.SortStableFunc(all, byEnd)
	return all
}
