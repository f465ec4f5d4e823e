package log

import (
	"errors"
	"math"

	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Scrub verifies a log in steps, and rebuilds the other files of its directory if they are corrupt.
// It checks the offset and time indexes of each segment that it reads from the start. It holds
// nothing between steps, so retention, compaction and truncation never wait for it.
type Scrub struct {
	log *Log
	// next is where the next step starts, and end the log end offset when the scrub started.
	next, end kafka.Offset
	at        cursor
	// audit is nil if the scrub entered the current segment in the middle.
	audit *indexAudit
	// The transaction indexes of the segments from filesFrom on and the snapshots at the given
	// offsets are yet to be checked. snapshots is nil until the first step.
	filesFrom kafka.Offset
	snapshots *[]kafka.Offset
}

// Scrubbed is the result of a step.
type Scrubbed struct {
	// Bytes is how much was read.
	Bytes int64
	// Indexes are the offset and time index files that were rebuilt.
	Indexes []string
}

// NewScrub starts a scrub at an offset. It ends at the current log end offset.
func (l *Log) NewScrub(from kafka.Offset) *Scrub {
	return &Scrub{log: l, next: from, end: l.logEndOffset, filesFrom: from}
}

// Offset is where the next step starts.
func (c *Scrub) Offset() kafka.Offset { return c.next }

// Done reports whether nothing is left to verify.
func (c *Scrub) Done() bool {
	l := c.log
	return l.Failed() != nil || l.chain.Status == segment.DirAbsent ||
		c.filesFrom == math.MaxInt64 && !c.hasBatches()
}

func (c *Scrub) hasBatches() bool {
	return c.next < c.end && c.log.chain.BatchesFrom(c.next) != nil
}

// Step verifies about maxBytes; it must not be called once Done. What is corrupt appears in
// Corruptions. After a read error the scrub continues with the next segment.
func (c *Scrub) Step(t *task.Task, maxBytes int) (done Scrubbed, err error) {
	l, scanned := c.log, c.log.integrity.scanned
	if c.hasBatches() {
		done, err = c.verify(t, maxBytes)
	}
	if l.Failed() != nil {
		return done, err
	}
	if c.hasBatches() {
		c.scrubFiles(t, c.next)
	} else {
		c.scrubFiles(t, math.MaxInt64)
	}
	done.Bytes += l.integrity.scanned - scanned
	return done, err
}

// verify checks batches of one segment, and its indexes once it has seen all.
func (c *Scrub) verify(t *task.Task, maxBytes int) (Scrubbed, error) {
	l, s := c.log, c.log.chain.BatchesFrom(c.next)
	if c.at.segment != s || !l.holds(&c.at) {
		c.audit = nil
	}
	if c.next <= s.Base {
		var err error
		if c.audit, err = newIndexAudit(t, l, s); err != nil || !l.holds(&c.audit.cursor) {
			c.audit = nil
			l.warnNotRebuilt(err)
		} else {
			c.end = max(c.end, s.Next) // the audit needs every batch that has an entry
		}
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
		if fileio.IsTransient(err) {
			t.Sleep(fileio.RetryInterval)
			return done, nil
		}
		c.next = max(c.next, s.Next)
		return done, err
	}
	c.at, c.next = v.cursor, v.Base
	if a := c.audit; a != nil && (v.Position >= v.end.Position || !c.hasBatches()) {
		c.audit = nil
		done.Indexes, err = a.apply(t)
		l.warnNotRebuilt(err)
	}
	return done, nil
}
