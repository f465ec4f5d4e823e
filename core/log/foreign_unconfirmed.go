package log

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Unconfirmed returns the first offsets [from, end) that the latest call of Verify or lookup by
// timestamp could not compare with their digest, and the garbled header or read error that
// prevented it. cause is nil if there are none. Their valid batches stay readable, but may be those
// of another log, so a caller should prefer another replica until the cause is repaired.
//
// The only ISR member still serves them. Nothing can tell them from foreign batches without the
// lost header, and withholding them would leave megabytes of intact records unreadable.
func (l *Log) Unconfirmed() (from, end kafka.Offset, cause error) {
	if u := l.integrity.last.unconfirmed; u != nil {
		return u.from, u.end, u.cause
	}
	return 0, 0, nil
}

// unconfirmedSpan is the result of Log.Unconfirmed.
type unconfirmedSpan struct {
	from, end kafka.Offset
	cause     error
}

func (v *verifier) noteUnconfirmed(sp span, cause error) {
	if v.unconfirmed == nil && sp.to.Base > max(v.wanted, v.log.LocalStartOffset()) {
		v.unconfirmed = &unconfirmedSpan{sp.from.Base, sp.to.Base, cause}
	}
}

// noteGarbled notes a span with a garbled header. If that is among deleted records, the cause is
// not a Corruption: no peer returns those, so only another copy of the log helps.
func (v *verifier) noteGarbled(sp span) {
	if c := v.segment.CorruptionWithin(sp.positions(), v.log.LocalStartOffset()); c != nil {
		v.noteUnconfirmed(sp, (*Corruption)(c))
		return
	}
	v.noteUnconfirmed(sp, fmt.Errorf("%w: %s: a deleted batch has a garbled header, so the offsets"+
		" below %d cannot be verified", ErrCorrupt, v.segment.Name, sp.to.Base))
}

// checkConfirmed is like checkOwn, but also fails for unconfirmed batches. Compaction needs that,
// because a foreign key would delete a record.
func (l *Log) checkConfirmed(t *task.Task, s *segment.Segment, r digest.Range) error {
	unconfirmed, err := l.confirm(t, s, r)
	if err == nil && unconfirmed != nil {
		return unconfirmed.cause
	}
	return err
}
