package leaderepoch

import (
	"slices"

	"odradek/core/kafka"
)

// Entry is a leader epoch and its start offset.
type Entry struct {
	Epoch kafka.LeaderEpoch
	Start kafka.Offset
}

// Cache summarizes the leader epochs of a log's batches.
//
// Source: KIP-101, KIP-279; Kafka's LeaderEpochFileCache.
type Cache struct {
	// Invariant: both the epochs and the start offsets increase strictly.
	Entries []Entry
	// Dirty is set if the leader-epoch-checkpoint file is outdated. begun is set if the latest epoch
	// has no batch yet. The file may omit such an epoch, so adding it does not set Dirty.
	Dirty, begun bool
}

// Begin adds an epoch that starts at the log end offset and has no batch yet.
func (c *Cache) Begin(epoch kafka.LeaderEpoch, end kafka.Offset) {
	dirty := c.Dirty
	c.assign(epoch, end)
	c.Dirty, c.begun = dirty, true
}

// assign records that the records from offset on belong to an epoch. It removes conflicting
// entries: higher epochs, and lower ones that start at or after offset and so have no records.
func (c *Cache) assign(epoch kafka.LeaderEpoch, offset kafka.Offset) {
	if epoch < 0 {
		return
	}
	c.Dirty, c.begun = c.Dirty || c.begun, false
	n := len(c.Entries)
	for n > 0 && (c.Entries[n-1].Epoch > epoch ||
		c.Entries[n-1].Epoch < epoch && c.Entries[n-1].Start >= offset) {
		n--
	}
	if n > 0 && c.Entries[n-1].Epoch == epoch && c.Entries[n-1].Start > offset {
		n-- // the epoch starts earlier than recorded
	}
	if n < len(c.Entries) {
		c.Entries, c.Dirty = c.Entries[:n], true
	}
	if n == 0 || c.Entries[n-1].Epoch < epoch {
		c.Entries, c.Dirty = append(c.Entries, Entry{epoch, offset}), true
	}
}

// Extend records the epoch of a batch that is appended at offset. end is the log end offset before
// the append, which is below offset if compaction has left a gap.
//
// An older epoch that started at end but never got a batch is removed, so that the gap belongs to
// the last epoch that has batches.
func (c *Cache) Extend(end kafka.Offset, epoch kafka.LeaderEpoch, offset kafka.Offset) {
	if n := len(c.Entries); n > 1 && c.Entries[n-1].Epoch < epoch && c.Entries[n-1].Start >= end {
		c.Entries = c.Entries[:n-1]
	}
	c.assign(epoch, offset)
}

// Latest returns the latest epoch, or NoLeaderEpoch.
func (c *Cache) Latest() kafka.LeaderEpoch {
	if len(c.Entries) == 0 {
		return kafka.NoLeaderEpoch
	}
	return c.Entries[len(c.Entries)-1].Epoch
}

// At returns the epoch of an offset, or NoLeaderEpoch.
func (c *Cache) At(offset kafka.Offset) kafka.LeaderEpoch {
	i, _ := slices.BinarySearchFunc(c.Entries, offset, func(s Entry, o kafka.Offset) int {
		if s.Start <= o {
			return -1
		}
		return 1
	})
	if i == 0 {
		return kafka.NoLeaderEpoch
	}
	return c.Entries[i-1].Epoch
}

// EndOffsetFor returns the largest cached epoch that is not above the given one, and its end
// offset: the start of the next epoch, or logEnd. For an epoch above all cached ones it returns
// NoLeaderEpoch and NoOffset. For an epoch below all cached ones it returns the given epoch and the
// first cached start offset.
func (c *Cache) EndOffsetFor(
	epoch kafka.LeaderEpoch, logEnd kafka.Offset,
) (kafka.LeaderEpoch, kafka.Offset) {
	if epoch < 0 || epoch > c.Latest() {
		return kafka.NoLeaderEpoch, kafka.NoOffset
	}
	if epoch == c.Latest() {
		return epoch, logEnd
	}
	higher := slices.IndexFunc(c.Entries, func(s Entry) bool { return s.Epoch > epoch })
	if higher == 0 {
		return epoch, c.Entries[0].Start
	}
	return c.Entries[higher-1].Epoch, c.Entries[higher].Start
}

// TruncateFromEnd removes the epochs that start at or after offset.
func (c *Cache) TruncateFromEnd(offset kafka.Offset) {
	n := len(c.Entries)
	for n > 0 && c.Entries[n-1].Start >= offset {
		n--
	}
	if n < len(c.Entries) {
		c.Entries, c.Dirty = c.Entries[:n], true
	}
}

// Abandon is TruncateFromEnd for an offset at or after the log end offset. Removing an epoch that
// Begin added does not set Dirty, because readers of leader-epoch-checkpoint ignore epochs without
// a batch.
func (c *Cache) Abandon(offset kafka.Offset) {
	dirty := c.Dirty
	if c.TruncateFromEnd(offset); c.begun {
		c.Dirty = dirty
	}
}

// TruncateFromStart removes the epochs that end at or before offset, and makes the one that
// contains offset start there.
func (c *Cache) TruncateFromStart(offset kafka.Offset) {
	n := 0
	for n+1 < len(c.Entries) && c.Entries[n+1].Start <= offset {
		n++
	}
	if len(c.Entries) == 0 || n == 0 && c.Entries[0].Start >= offset {
		return
	}
	c.Entries = slices.Delete(c.Entries, 0, n)
	if c.Entries[0].Start < offset {
		c.Entries[0].Start = offset
	}
	c.Dirty = true
}
