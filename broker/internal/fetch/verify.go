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

// rereadAfter is how long a reader has to stay at an offset before its records are verified. It
// also bounds how often that happens.
const rereadAfter = 50 * time.Millisecond

// lastRead is the offset at which a reader was last sent records, and since when.
type lastRead struct {
	// reader is a follower, or NoBroker for all consumers. Those have two entries, so that consumers
	// at the end of the log do not hide one that lags.
	reader kafka.BrokerID
	lags   bool
	offset kafka.Offset
	since  kafka.Instant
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
	this := lastRead{limits.follower, !follows && next < upTo, e.offset, now}
	for i := range h.reads {
		last := &h.reads[i]
		if last.reader != this.reader || last.lags != this.lags {
			continue
		}
		again := last.offset == this.offset
		if again && this.since < last.since.Plus(rereadAfter) {
			return false
		}
		*last = this
		return again
	}
	h.reads = append(h.reads, this)
	return false
}
