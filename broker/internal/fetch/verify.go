package fetch

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

// Records leave by sendfile, so the broker does not see them. It verifies them first only where
// corruption is likely or would spread, which leaves out readers that keep up:
//
//   - the range has to be read from disk;
//   - a consumer reads a range of a closed segment that was not verified recently;
//   - the reader is a follower outside the ISR, or a peer that repairs its replica;
//   - the reader fetches the same offset again, as it does after rejecting a batch.

const (
	// rereadAfter is how long a reader has to stay at an offset before its records are verified.
	rereadAfter = 50 * time.Millisecond
	// reverifyAfter is the interval at which they are verified again for consumers. Many consumers
	// may start at the same offset, and that is no sign of corruption.
	reverifyAfter = 5 * time.Second
)

// lastRead is the offset at which a reader was last sent records, and when a repeat is verified.
type lastRead struct {
	// reader is a follower, or NoBroker for all consumers. Those have two entries, so that consumers
	// at the end of the log do not hide one that lags.
	reader   kafka.BrokerID
	lags     bool
	offset   kafka.Offset
	verifyAt kafka.Instant
}

// mustVerify reports whether the records that a fetch has found in memory need verification.
func (h *partition) mustVerify(e *fetchEntry, limits *fetchLimits, upTo kafka.Offset) bool {
	if e.outcome.records.Length == 0 || !h.handler.scrubber.VerifiesReads() {
		return false
	}
	follows := limits.follower != kafka.NoBroker
	if limits.repairs || follows && !slices.Contains(h.ISR(), limits.follower) {
		return true
	}
	next, now := e.outcome.records.NextOffset, h.handler.World.Loop.Now()
	if !follows && h.Log.NoteRead(e.offset, next, now) {
		return true
	}
	this := lastRead{limits.follower, !follows && next < upTo, e.offset, now.Plus(rereadAfter)}
	return h.isRepeated(this, now)
}

// isRepeated records a read and reports whether it is a repeat that is due for verification.
func (h *partition) isRepeated(this lastRead, now kafka.Instant) bool {
	for i := range h.reads {
		last := &h.reads[i]
		if last.reader != this.reader || last.lags != this.lags {
			continue
		}
		again := last.offset == this.offset
		if again && now < last.verifyAt {
			return false
		}
		if again && this.reader == kafka.NoBroker {
			this.verifyAt = now.Plus(reverifyAfter)
		}
		*last = this
		return again
	}
	h.reads = append(h.reads, this)
	return false
}
