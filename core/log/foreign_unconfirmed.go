package log

import (
	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
)

// Unconfirmed returns the first offsets [from, end) that the latest call of Verify could not
// compare with their digest, and the garbled header or read error that prevented it. cause is nil
// if there are none. Their valid batches stay readable, but may be those of another log, so a
// caller should prefer another replica until the cause is repaired.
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
	if v.unconfirmed == nil && sp.to.Base > v.wanted {
		v.unconfirmed = &unconfirmedSpan{sp.from.Base, sp.to.Base, cause}
	}
}

// noteGarbled notes a span with a garbled header. It ignores one among deleted records, which no
// peer can repair.
func (v *verifier) noteGarbled(sp span) {
	r := digest.Range{From: sp.from.Position, End: sp.to.Position}
	if c := v.segment.CorruptionWithin(r, v.log.LocalStartOffset()); c != nil {
		v.noteUnconfirmed(sp, (*Corruption)(c))
	}
}
