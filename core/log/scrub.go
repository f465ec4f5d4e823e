package log

import (
	"errors"
	"math"

	"odradek/core/internal/fileio"
	"odradek/core/kafka"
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
	// started is set by the first step. filesFrom is the base offset from which transaction indexes
	// are still unchecked, and snapshots has the offsets of the unchecked snapshots.
	started   bool
	filesFrom kafka.Offset
	snapshots []kafka.Offset
}

// Scrubbed is the result of a step.
type Scrubbed struct {
	// Bytes is the number of bytes read.
	Bytes int64
	// Indexes are the offset and time index files that were rebuilt.
	Indexes []string
}

// NewScrub starts a scrub at an offset. It ends at the current log end offset.
func (l *Log) NewScrub(from kafka.Offset) *Scrub {
	l.integrity.comparisons = nil // a scrub relies on no earlier comparison
	return &Scrub{log: l, next: from, end: l.logEndOffset, filesFrom: from}
}

// Offset returns the offset at which the next step starts.
func (sc *Scrub) Offset() kafka.Offset { return sc.next }

// Done reports whether nothing is left to verify.
func (sc *Scrub) Done() bool {
	l := sc.log
	return l.Failed() != nil || l.chain.Status == segment.DirAbsent ||
		sc.filesFrom == math.MaxInt64 && !sc.hasBatches()
}

func (sc *Scrub) hasBatches() bool {
	return sc.next < sc.end && sc.log.chain.BatchesFrom(sc.next) != nil
}

// Step verifies about maxBytes. It must not be called once Done. Corrupt ranges appear in
// Corruptions. After a read error the scrub continues with the next segment.
func (sc *Scrub) Step(t *task.Task, maxBytes int) (done Scrubbed, err error) {
	l, scanned := sc.log, sc.log.integrity.scanned
	if sc.hasBatches() {
		done, err = sc.verify(t, maxBytes)
	}
	if l.Failed() != nil {
		return done, err
	}
	if sc.hasBatches() {
		sc.scrubFiles(t, sc.next)
	} else {
		sc.scrubFiles(t, math.MaxInt64)
	}
	done.Bytes += l.integrity.scanned - scanned
	return done, err
}

// verify checks some batches of one segment, and its indexes after the last batch.
func (sc *Scrub) verify(t *task.Task, maxBytes int) (Scrubbed, error) {
	l, s := sc.log, sc.log.chain.BatchesFrom(sc.next)
	if sc.at.segment != s || !l.isValid(&sc.at) {
		sc.audit = nil
	}
	if sc.next <= s.Base {
		var err error
		if sc.audit, err = newIndexAudit(t, l, s); err != nil || !l.isValid(&sc.audit.cursor) {
			sc.audit = nil
			l.warnNotRebuilt(err)
		} else {
			// extend the scrub to the segment's end: the audit must see every indexed batch
			sc.end = max(sc.end, s.Next)
		}
	}
	v := verifier{log: l, task: t, cursor: sc.at, comparesDigests: true}
	if sc.audit != nil {
		v.visit = sc.audit.visit
	}
	err := v.run(sc.next, int64(maxBytes))
	done := Scrubbed{Bytes: v.read}
	if err != nil {
		sc.at, sc.audit = cursor{}, nil
		if errors.Is(err, ErrInterrupted) {
			return done, nil
		}
		if fileio.IsTransient(err) {
			t.Sleep(fileio.RetryInterval)
			return done, nil
		}
		sc.next = max(sc.next, s.Next)
		return done, err
	}
	sc.at, sc.next = v.cursor, v.Base
	if a := sc.audit; a != nil && (v.Position >= v.end.Position || !sc.hasBatches()) {
		sc.audit = nil
		done.Indexes, err = a.apply(t)
		l.warnNotRebuilt(err)
	}
	return done, nil
}
