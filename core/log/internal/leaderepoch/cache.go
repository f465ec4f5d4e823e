package leaderepoch

import (
	"slices"

	"odradek/core/kafka"
)

// Entry says at which offset a leader epoch began.
type Entry struct {
	Epoch kafka.LeaderEpoch
	Start kafka.Offset
}

// Cache is the history of a log's leader epochs: both columns rise strictly.
// It is what the leader epochs in the batches say, shortened.
//
// Source: KIP-101, KIP-279; Kafka's LeaderEpochFileCache.
type Cache struct {
	Entries []Entry
	// Dirty is set when leader-epoch-checkpoint is behind. An epoch that has only begun can be
	// missing there until it has a batch: begun says that the newest one has none.
	Dirty, begun bool
}

// Begin takes note of an epoch that has nothing yet.
func (e *Cache) Begin(epoch kafka.LeaderEpoch, end kafka.Offset) {
	behind := e.Dirty
	e.assign(epoch, end)
	e.Dirty, e.begun = behind, true
}

// assign takes note that what begins at offset is written under an epoch. An
// epoch that began there or later has left nothing in the log, or what it has
// left was cut off: it is forgotten. So is one that contradicts, being newer.
func (e *Cache) assign(epoch kafka.LeaderEpoch, offset kafka.Offset) {
	if epoch < 0 {
		return
	}
	e.Dirty, e.begun = e.Dirty || e.begun, false
	n := len(e.Entries)
	for n > 0 && (e.Entries[n-1].Epoch > epoch ||
		e.Entries[n-1].Epoch < epoch && e.Entries[n-1].Start >= offset) {
		n--
	}
	if n > 0 && e.Entries[n-1].Epoch == epoch && e.Entries[n-1].Start > offset {
		n-- // it began earlier than was known
	}
	if n < len(e.Entries) {
		e.Entries, e.Dirty = e.Entries[:n], true
	}
	if n == 0 || e.Entries[n-1].Epoch < epoch {
		e.Entries, e.Dirty = append(e.Entries, Entry{epoch, offset}), true
	}
}

// Extend takes note of a batch that comes behind a log's end. Where compaction has left a gap
// between the two, an epoch that had only begun at the end is forgotten all the same: the gap is of
// the epoch before it.
func (e *Cache) Extend(end kafka.Offset, epoch kafka.LeaderEpoch, offset kafka.Offset) {
	if n := len(e.Entries); n > 1 && e.Entries[n-1].Epoch < epoch && e.Entries[n-1].Start >= end {
		e.Entries = e.Entries[:n-1]
	}
	e.assign(epoch, offset)
}

// Latest is the newest epoch, or NoLeaderEpoch.
func (e *Cache) Latest() kafka.LeaderEpoch {
	if len(e.Entries) == 0 {
		return kafka.NoLeaderEpoch
	}
	return e.Entries[len(e.Entries)-1].Epoch
}

// At is the epoch that an offset was written under, or NoLeaderEpoch.
func (e *Cache) At(offset kafka.Offset) kafka.LeaderEpoch {
	i, _ := slices.BinarySearchFunc(e.Entries, offset, func(s Entry, o kafka.Offset) int {
		if s.Start <= o {
			return -1
		}
		return 1
	})
	if i == 0 {
		return kafka.NoLeaderEpoch
	}
	return e.Entries[i-1].Epoch
}

// EndOffsetFor returns the largest epoch known that is not above the one asked for,
// and where it ends: where the next begins, or the log's end. It returns
// NoLeaderEpoch and NoOffset for an epoch that is newer than all known. For one
// that is older than all known it returns that epoch, and where the first known
// begins.
func (e *Cache) EndOffsetFor(
	epoch kafka.LeaderEpoch, logEnd kafka.Offset,
) (kafka.LeaderEpoch, kafka.Offset) {
	if epoch < 0 || epoch > e.Latest() {
		return kafka.NoLeaderEpoch, kafka.NoOffset
	}
	if epoch == e.Latest() {
		return epoch, logEnd
	}
	higher := slices.IndexFunc(e.Entries, func(s Entry) bool { return s.Epoch > epoch })
	if higher == 0 {
		return epoch, e.Entries[0].Start
	}
	return e.Entries[higher-1].Epoch, e.Entries[higher].Start
}

// TruncateFromEnd forgets epochs that began at offset or later.
func (e *Cache) TruncateFromEnd(offset kafka.Offset) {
	n := len(e.Entries)
	for n > 0 && e.Entries[n-1].Start >= offset {
		n--
	}
	if n < len(e.Entries) {
		e.Entries, e.Dirty = e.Entries[:n], true
	}
}

// Abandon is cutEnd at the log end offset or later. Dropping an epoch that begin added does not
// outdate leader-epoch-checkpoint: its readers ignore epochs without a batch.
func (e *Cache) Abandon(offset kafka.Offset) {
	behind := e.Dirty
	if e.TruncateFromEnd(offset); e.begun {
		e.Dirty = behind
	}
}

// TruncateFromStart forgets epochs that ended before offset; the one that holds it
// begins there.
func (e *Cache) TruncateFromStart(offset kafka.Offset) {
	n := 0
	for n+1 < len(e.Entries) && e.Entries[n+1].Start <= offset {
		n++
	}
	if len(e.Entries) == 0 || n == 0 && e.Entries[0].Start >= offset {
		return
	}
	e.Entries = slices.Delete(e.Entries, 0, n)
	if e.Entries[0].Start < offset {
		e.Entries[0].Start = offset
	}
	e.Dirty = true
}
