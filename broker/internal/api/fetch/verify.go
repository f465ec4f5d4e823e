package fetch

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

// Cached records are sent with sendfile, so the broker does not see them. It verifies records only
// where corruption is likely or would spread, so caught-up readers are normally not affected.
// Records are verified if:
//   - the range has to be read from disk;
//   - the range is cached, but may have come from disk; see log.Log.NoteRead;
//   - the reader is a follower outside the ISR, or a peer that repairs its replica;
//   - the reader fetches the same offset again, as it does after rejecting a batch.

const (
	// rereadAfter is how long a reader has to stay at an offset before its records are verified.
	rereadAfter = 50 * time.Millisecond
	// reverifyAfter is the minimum interval between verifications of an offset that consumers keep
	// reading. Many consumers may start at the same offset, which is not a sign of corruption.
	reverifyAfter = 5 * time.Second
)

// lastRead holds the offset of a reader's last read. Another read of that offset is verified if it
// occurs at or after verifyAt.
type lastRead struct {
	// reader is a follower's ID, or NoBroker for all consumers. Consumers share two entries: lags is
	// set in the one for reads that stop short of the log end. This keeps caught-up consumers from
	// overwriting the entry of a lagging consumer.
	reader   kafka.BrokerID
	lags     bool
	offset   kafka.Offset
	verifyAt kafka.Instant
}

// mustVerify reports whether the records that a fetch has found in memory need verification.
func (p *partition) mustVerify(e *fetchEntry, limits *fetchLimits, upTo kafka.Offset) bool {
	if !p.handler.scrubber.VerifiesReads() {
		return false
	}
	follows := limits.follower != kafka.NoBroker
	if limits.repairs || (follows && !slices.Contains(p.ISR(), limits.follower)) {
		return true
	}
	next := e.outcome.records.NextOffset
	now := p.handler.World.Loop.Now()
	mayBeFromDisk := p.Log.NoteRead(e.offset, next, now)
	if mayBeFromDisk {
		return true
	}
	read := lastRead{reader: limits.follower, lags: !follows && next < upTo, offset: e.offset,
		verifyAt: now.Plus(rereadAfter)}
	return p.isRepeated(read, now)
}

// isRepeated records a read and reports whether it is a repeat that is due for verification.
func (p *partition) isRepeated(read lastRead, now kafka.Instant) bool {
	for i := range p.reads {
		last := &p.reads[i]
		if last.reader != read.reader || last.lags != read.lags {
			continue
		}
		again := last.offset == read.offset
		if again && now < last.verifyAt {
			return false
		}
		if again && read.reader == kafka.NoBroker {
			read.verifyAt = now.Plus(reverifyAfter)
		}
		*last = read
		return again
	}
	p.reads = append(p.reads, read)
	return false
}
