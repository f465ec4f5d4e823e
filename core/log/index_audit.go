package log

import (
	"errors"

	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// indexAudit compares a segment's offset and time indexes with its batches, and builds replacements
// as it goes, for use if an index turns out to be wrong. An index is right if its entries describe
// batches, in order. The spacing of the entries is not checked, because it depends on the
// configuration when they were written. The audit also computes the digests that a segment lacks,
// and corrects its maximum timestamp, which recovery may have taken from a corrupt header.
type indexAudit struct {
	cursor
	log            *Log
	offsets, times index.Audit
	// size is the length of the segment that the audited entries refer to.
	size int64
	// rewrites is the value of the segment's Rewrites counter when the indexes were read.
	rewrites int
	// newest, newestOffset and sinceEntry mirror the segment's MaxTimestamp, MaxTimestampOffset and
	// sinceEntry for the batches visited so far.
	newest       kafka.Timestamp
	newestOffset kafka.Offset
	sinceEntry   int64
	// indexed is the timestamp of the last entry of the new time index.
	indexed kafka.Timestamp
	// spans describes the batches visited so far.
	spans digest.Spans
}

func newIndexAudit(t *task.Task, l *Log, s *segment.Segment) (*indexAudit, error) {
	a := &indexAudit{cursor: *l.cursorAt(s), log: l, newest: kafka.NoTimestamp,
		newestOffset: s.Base, indexed: kafka.NoTimestamp, rewrites: s.Rewrites}
	s.Offsets.Suspect, s.Times.Suspect = false, false
	err := errors.Join(a.offsets.Load(t, &s.Offsets.Index), a.times.Load(t, &s.Times.Index))
	a.size = s.Size
	return a, err
}

// visit audits the next batch. It places new entries as Segment.Track does.
func (a *indexAudit) visit(position int64, h batchfile.Header) {
	s := a.segment
	entry := s.Offsets.Encode(h.Next-1, position)
	a.offsets.Match(entry[:])
	if h.Timestamp > a.newest {
		a.newest, a.newestOffset = h.Timestamp, h.Next-1
		entry := s.Times.Encode(a.newest, a.newestOffset)
		a.times.Match(entry[:])
	}
	if a.sinceEntry > a.log.config.IndexIntervalBytes {
		a.offsets.Rebuilt, a.sinceEntry = append(a.offsets.Rebuilt, entry[:]...), 0
		a.indexNewest()
	}
	a.spans.Add(h, s.Pool.SpanBytes)
	a.sinceEntry += h.Size
	a.Position = position + h.Size
}

func (a *indexAudit) indexNewest() {
	if a.newest > a.indexed {
		entry := a.segment.Times.Encode(a.newest, a.newestOffset)
		a.times.Rebuilt, a.indexed = append(a.times.Rebuilt, entry[:]...), a.newest
	}
}

// isComplete reports whether the audit has visited every batch that the segment has now.
func (a *indexAudit) isComplete() bool { return a.spans.End() == a.segment.Size }

// disprovesNewest reports whether the segment's maximum timestamp is known to be wrong.
func (a *indexAudit) disprovesNewest() bool {
	recorded := a.segment.MaxTimestamp
	return a.newest > recorded || (a.newest < recorded && a.isComplete())
}

// apply replaces the indexes that are wrong, and returns their names. Batches that were appended
// since the last visit get no entries, which only makes their lookup slower.
func (a *indexAudit) apply(t *task.Task) (names []string, err error) {
	l, s := a.log, a.segment
	lacksDigests := !s.Spans.AreKnown()
	hasWork := lacksDigests || a.offsets.IsWrong() || a.times.IsWrong() || a.disprovesNewest()
	if a.Position < a.size || s.IsCorrupt() || !hasWork {
		return nil, nil
	}
	if err := l.acquireQuiet(t, &a.cursor); err != nil {
		return nil, err
	}
	defer l.maintenance.Release()
	if s.Rewrites != a.rewrites {
		return nil, ErrInterrupted // another task may have rebuilt the indexes
	}
	if s.IsCorrupt() {
		return nil, nil // found while waiting for the lock
	}
	if lacksDigests && a.isComplete() {
		s.Spans = a.spans
	}
	wasNewestWrong := a.disprovesNewest()
	if wasNewestWrong || a.isComplete() {
		s.MaxTimestamp, s.MaxTimestampOffset = a.newest, a.newestOffset
		l.notifyChange()
	}
	s.Rewrites++
	l.writer.RequestCheckpoint()
	if a.offsets.IsWrong() {
		if err := s.Offsets.Replace(a.offsets.Rebuilt); err != nil {
			return names, l.rebuildFailed(s.Offsets.Name, err)
		}
		names = append(names, s.Offsets.Name)
		l.home.noteRebuilt(s.Offsets.Name)
	}
	if a.times.IsWrong() || wasNewestWrong {
		if err := s.Times.Replace(a.times.Rebuilt); err != nil {
			return names, l.rebuildFailed(s.Times.Name, err)
		}
		if s.Times.Last = a.indexed; s != l.chain.Active() {
			s.Times.Add(s.MaxTimestamp, s.MaxTimestampOffset) // end a closed segment's index as Seal does
		}
		names = append(names, s.Times.Name)
		l.home.noteRebuilt(s.Times.Name)
	}
	return names, nil
}
