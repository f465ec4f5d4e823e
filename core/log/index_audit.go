package log

import (
	"bytes"
	"errors"
	"math"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// indexAudit compares a segment's offset and time indexes with its batches, and builds new ones in
// case they are wrong. An index is right if its entries describe batches, in order; their spacing
// depends on the configuration at the time.
type indexAudit struct {
	cursor
	log            *Log
	offsets, times auditedIndex
	// size is the length of the segment that the audited entries refer to.
	size int64
	// rewrites is that of the segment when the indexes were read.
	rewrites int
	// newest, newestOffset and sinceEntry are as in segment, for the batches visited so far.
	newest       kafka.Timestamp
	newestOffset kafka.Offset
	sinceEntry   int64
	// indexed is the timestamp of the last entry of the new time index.
	indexed kafka.Timestamp
}

type auditedIndex struct {
	// unmatched are the entries from the first one that no batch has matched.
	unmatched []byte
	// short is set if the file is missing or incomplete.
	short   bool
	rebuilt []byte
}

func newIndexAudit(t *task.Task, l *Log, s *segment) (*indexAudit, error) {
	a := &indexAudit{cursor: *l.cursorAt(s), log: l, newest: kafka.NoTimestamp,
		indexed: kafka.NoTimestamp, rewrites: s.rewrites}
	s.offsets.suspect, s.times.suspect = false, false
	err := errors.Join(a.offsets.load(t, &s.offsets.index), a.times.load(t, &s.times.index))
	a.size = s.size
	return a, err
}

func (x *auditedIndex) load(t *task.Task, of *index) error {
	size, pending := of.stored*of.entrySize, bytes.Clone(of.pending)
	entries, err := readWhole(t, of.disk, of.name, math.MaxInt32)
	if x.short = err != nil || len(entries) < size; !x.short {
		x.unmatched = append(entries[:size], pending...)
	}
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}

// match accepts the next entry if it is the given one.
func (x *auditedIndex) match(entry []byte) {
	x.unmatched, _ = bytes.CutPrefix(x.unmatched, entry)
}

func (x *auditedIndex) isWrong() bool { return x.short || len(x.unmatched) > 0 }

// visit takes the next batch. It places new entries as segment.note does.
func (a *indexAudit) visit(position int64, h header) {
	s := a.segment
	entry := s.offsets.encode(h.next-1, position)
	a.offsets.match(entry[:])
	if h.timestamp > a.newest {
		a.newest, a.newestOffset = h.timestamp, h.next-1
		entry := s.times.encode(a.newest, a.newestOffset)
		a.times.match(entry[:])
	}
	if a.sinceEntry > a.log.config.IndexIntervalBytes {
		a.offsets.rebuilt, a.sinceEntry = append(a.offsets.rebuilt, entry[:]...), 0
		a.indexNewest()
	}
	a.sinceEntry += h.size
	a.position = position + h.size
}

func (a *indexAudit) indexNewest() {
	if a.newest > a.indexed {
		entry := a.segment.times.encode(a.newest, a.newestOffset)
		a.times.rebuilt, a.indexed = append(a.times.rebuilt, entry[:]...), a.newest
	}
}

// apply replaces the indexes that are wrong, and returns their names. Batches that were appended
// since the last visit get no entries, which only makes their lookup slower.
func (a *indexAudit) apply(t *task.Task) (names []string, err error) {
	l, s := a.log, a.segment
	if a.position < a.size || len(s.corrupt) > 0 || !a.offsets.isWrong() && !a.times.isWrong() {
		return nil, nil
	}
	if err := l.acquireQuiet(t, &a.cursor); err != nil {
		return nil, err
	}
	defer l.maintenance.release()
	if s.rewrites != a.rewrites {
		return nil, ErrInterrupted // another task may have rebuilt them
	}
	s.rewrites++
	l.writer.RequestCheckpoint()
	if a.offsets.isWrong() {
		if err := s.offsets.replace(a.offsets.rebuilt); err != nil {
			return names, l.rebuildFailed(s.offsets.name, err)
		}
		names = append(names, s.offsets.name)
		l.home.noteRebuilt(s.offsets.name)
	}
	if a.times.isWrong() {
		if err := s.times.replace(a.times.rebuilt); err != nil {
			return names, l.rebuildFailed(s.times.name, err)
		}
		if s.times.last = a.indexed; s != l.chain.active() {
			s.times.add(s.maxTimestamp, s.maxTimestampOffset) // as in seal
		}
		names = append(names, s.times.name)
		l.home.noteRebuilt(s.times.name)
	}
	return names, nil
}
