package log

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"odradek/core/kafka"
	"odradek/core/task"
)

// Scrub verifies a log in steps, and corrects the offset and time indexes of each segment that it
// reads from the start. It holds nothing between steps, so retention, compaction and truncation
// never wait for it.
type Scrub struct {
	log *Log
	// next is where the next step starts, and end the log end offset when the scrub started.
	next, end kafka.Offset
	at        cursor
	// audit is nil if the scrub entered the current segment in the middle.
	audit *indexAudit
}

// Scrubbed is the result of a step.
type Scrubbed struct {
	// Bytes is how much was read.
	Bytes int64
	// Indexes are the index files that were corrected.
	Indexes []string
}

// NewScrub starts a scrub at an offset. It ends at the current log end offset.
func (l *Log) NewScrub(from kafka.Offset) *Scrub {
	return &Scrub{log: l, next: from, end: l.logEndOffset}
}

// Offset is where the next step starts.
func (c *Scrub) Offset() kafka.Offset { return c.next }

// Done reports whether nothing is left to verify.
func (c *Scrub) Done() bool {
	return c.log.Failed() != nil || c.next >= c.end || c.log.chain.batchesFrom(c.next) == nil
}

// Step verifies about maxBytes; it must not be called once Done. What is corrupt appears in
// Corruptions. After a read error the scrub continues with the next segment.
func (c *Scrub) Step(t *task.Task, maxBytes int) (Scrubbed, error) {
	l, s := c.log, c.log.chain.batchesFrom(c.next)
	if c.at.segment != s || !l.holds(&c.at) {
		c.audit = nil
	}
	if c.next <= s.base {
		c.audit = newIndexAudit(t, l, s)
	}
	v := verifier{log: l, task: t, cursor: c.at}
	if c.audit != nil {
		v.visit = c.audit.visit
	}
	err := v.run(c.next, int64(maxBytes))
	done := Scrubbed{Bytes: v.read}
	if err != nil {
		c.at, c.audit = cursor{}, nil
		if errors.Is(err, ErrInterrupted) {
			return done, nil
		}
		c.next = max(c.next, s.next)
		return done, err
	}
	c.at, c.next = v.cursor, v.base
	if a := c.audit; a != nil && (v.position >= v.end.position || c.Done()) {
		c.audit = nil
		if l.holds(&a.cursor) && len(s.corrupt) == 0 {
			done.Indexes, err = a.apply()
		}
	}
	return done, err
}

// indexAudit compares a segment's stored index entries with its batches. A wrong entry is replaced
// by a right one, so the number of entries, which the journal records, does not change.
type indexAudit struct {
	cursor
	offsets, times auditedIndex
	newest         kafka.Timestamp
}

// auditedIndex is a copy of an index file.
type auditedIndex struct {
	index   *index
	entries []byte
	// at is the first byte not yet compared. The bytes from wrongFrom to wrongEnd were corrected.
	at, wrongFrom, wrongEnd int
}

func newIndexAudit(t *task.Task, l *Log, s *segment) *indexAudit {
	a := &indexAudit{cursor: cursor{segment: s, cuts: l.compaction.cuts}, newest: kafka.NoTimestamp}
	a.offsets.load(t, &s.offsets.index)
	a.times.load(t, &s.times.index)
	return a
}

func (x *auditedIndex) load(t *task.Task, of *index) {
	x.index = of
	if size := of.stored * of.entrySize; size > 0 {
		// An unreadable index is not audited: the next lookup in it reports the error.
		if entries, _ := readWhole(t, of.disk, of.name, math.MaxInt32); len(entries) >= size {
			x.entries = entries[:size]
		}
	}
}

func (x *auditedIndex) rest() []byte { return x.entries[x.at:] }

// pass moves to the next entry. corrected says whether the current one was changed.
func (x *auditedIndex) pass(corrected bool) {
	if corrected && x.wrongEnd == 0 {
		x.wrongFrom = x.at
	}
	if x.at += x.index.entrySize; corrected {
		x.wrongEnd = x.at
	}
}

func (a *indexAudit) visit(position int64, h header) {
	if len(a.offsets.rest()) > 0 {
		a.visitOffsets(position, h.next-1)
	}
	if len(a.times.rest()) > 0 {
		a.visitTimes(h)
	}
}

// visitOffsets checks the next offset index entry, if either of its fields refers to this batch or
// neither can refer to a later one.
func (a *indexAudit) visitOffsets(position int64, last kafka.Offset) {
	s, entry := a.segment, a.offsets.rest()
	offset, at := s.offsets.decode(entry)
	limit := s.next
	if len(entry) > offsetEntrySize {
		limit, _ = s.offsets.decode(entry[offsetEntrySize:])
	}
	later := at > position && at < s.size || offset > last && offset < s.next
	switch {
	case at == position && (offset == last || offset > last && offset < limit && position > 0):
		a.offsets.pass(false) // Apache Kafka may index several batches under the last one's offset
	case position > 0 && (at == position || offset == last || !later):
		binary.BigEndian.PutUint32(entry, uint32(last-s.base))
		binary.BigEndian.PutUint32(entry[4:], uint32(position))
		a.offsets.pass(true)
	}
}

// visitTimes does the same for the time index, whose entries refer to batches that are newer than
// all before them.
func (a *indexAudit) visitTimes(h header) {
	s, entry := a.segment, a.times.rest()
	timestamp, offset := s.times.decode(entry)
	here := offset >= h.base && offset < h.next
	if here && h.timestamp == kafka.NoTimestamp {
		a.times.pass(false) // Apache Kafka also indexes batches that compaction has emptied
	}
	if h.timestamp <= a.newest {
		return
	}
	a.newest = h.timestamp
	later := timestamp > h.timestamp && timestamp <= s.maxTimestamp ||
		offset >= h.next && offset < s.next
	switch {
	case here && timestamp == h.timestamp:
		a.times.pass(false)
	case here || timestamp == h.timestamp || !later:
		binary.BigEndian.PutUint64(entry, uint64(h.timestamp))
		binary.BigEndian.PutUint32(entry[8:], uint32(h.next-1-s.base))
		a.times.pass(true)
	}
}

// apply writes the corrected entries, which the next checkpoint syncs, and returns the file names.
func (a *indexAudit) apply() (names []string, err error) {
	for _, audited := range []*auditedIndex{&a.offsets, &a.times} {
		x, corrected := audited.index, audited.entries[audited.wrongFrom:audited.wrongEnd]
		if len(corrected) == 0 {
			continue
		}
		if err = x.open(); err == nil {
			x.cached, x.synced = 0, -1
			a.segment.rewrites++
			err = x.file.WriteAt(corrected, kafka.Position(audited.wrongFrom))
		}
		if err != nil {
			return names, fmt.Errorf("repair %s: %w", x.name, err)
		}
		names = append(names, x.name)
	}
	return names, nil
}
