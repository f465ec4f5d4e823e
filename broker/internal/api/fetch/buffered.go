package fetch

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
)

// Each leg has a buffer for two kinds of records:
//   - The newest small batches of a log are still in its write buffer. A caught-up reader gets a
//     copy of them, which saves a write and a read call for each partition.
//   - A consumer's cold records are read into it to be checked, and are not read again.
//
// Records that exceed the buffer's limits are sent from their files, so the limits shorten no
// response, and a slow client holds little memory.

const (
	// bufferedBytesMax limits the buffers of a response. It is divided among the shards, and is at
	// most 1/bufferedDivisor of the node's memory.
	bufferedBytesMax = 4 << 20
	bufferedDivisor  = 256
	// allBufferedBytesMax and allBufferedDivisor limit the copies of all fetches of a shard.
	allBufferedBytesMax = 64 << 20
	allBufferedDivisor  = 64
	// bufferedEntryBytesMax limits the copy of one partition. Beyond it, sendfile costs less.
	bufferedEntryBytesMax = 32 << 10
	// bufferedMinBytesMax is the highest min_bytes of a fetch that copies. A fetch that waits for more
	// would copy the same batches again after every append.
	bufferedMinBytesMax = 16 << 10
)

// copyBuffer holds the records that a leg has copied from write buffers, or has checked.
type copyBuffer struct {
	bytes []byte
	// limit is the most bytes that the leg may copy from write buffers.
	limit int
	// lent is the capacity that bytes had when it was taken from a copyPool.
	lent int
}

// copyPool keeps the memory of copyBuffers for reuse. It belongs to the connections' shard.
type copyPool struct {
	free [][]byte
	// headroom is what the pool may keep in addition to its free and lent buffers.
	headroom int
	// allowance is what the limits of further buffers may add up to.
	allowance int
}

// lend empties a buffer, and gives it a limit of up to limit bytes and any free memory.
func (p *copyPool) lend(b *copyBuffer, limit int) {
	p.take(b)
	b.limit = min(limit, p.allowance)
	p.allowance -= b.limit
	if n := len(p.free); n > 0 {
		b.bytes = p.free[n-1]
		b.lent = cap(b.bytes)
		p.free[n-1] = nil
		p.free = p.free[:n-1]
	}
}

// take empties a buffer, and keeps its memory if there is room.
func (p *copyPool) take(b *copyBuffer) {
	p.headroom += b.lent
	p.allowance += b.limit
	if size := cap(b.bytes); size > 0 && size <= p.headroom {
		p.headroom -= size
		p.free = append(p.free, b.bytes[:0])
	}
	*b = copyBuffer{}
}

// prepareCopies readies the buffer of a leg that is about to be read.
func (leg *fetchLeg) prepareCopies() {
	f := leg.fetch
	limit := 0
	if f.minBytes() <= bufferedMinBytesMax {
		limit = min(f.handler.bufferedPerLeg, len(leg.entries)*bufferedEntryBytesMax)
	}
	f.handler.copyPool.lend(&leg.copies, limit)
}

// checkedPerLeg returns how many bytes each leg's buffer may have for checked records.
func (f *fetch) checkedPerLeg() int64 {
	if !f.handler.sessions.HasSpareResponseMemory() {
		return 0
	}
	var legs int64
	for i := range f.legs {
		if f.legs[i].isNeeded() {
			legs++
		}
	}
	return f.handler.checkedBytesMax / max(legs, 1)
}

// checkedBuffer gives a leg's cold reads parts of its buffer.
type checkedBuffer struct {
	leg *fetchLeg
	// reserved is what they have taken of Handler.checkedAllowance.
	reserved int64
}

// reserve returns an empty slice with a capacity of length, or nil if that would exceed a limit.
func (b *checkedBuffer) reserve(length int64) []byte {
	h := b.leg.handler
	copies := &b.leg.copies
	from := len(copies.bytes)
	end := from + int(length)
	if int64(end) > b.leg.checkedBytesMax || length > h.checkedAllowance {
		return nil
	}
	h.checkedAllowance -= length
	b.reserved += length
	copies.bytes = slices.Grow(copies.bytes, int(length))[:end]
	return copies.bytes[from:from:end]
}

// release returns the allowance when the reads have ended.
func (b *checkedBuffer) release() { b.leg.handler.checkedAllowance += b.reserved }

// readLocal finds an entry's records without blocking. If it can take them from the write buffer,
// it adds them to copies, which may be nil, and to the outcome.
func (p *partition) readLocal(e *fetchEntry, copies *copyBuffer, upTo kafka.Offset, bytesMax int,
	atLeastOne bool) (log.Range, error) {
	records, ok := p.Log.ReadBuffered(e.offset, upTo, bytesMax, atLeastOne)
	if !ok || copies == nil ||
		records.Length > int64(min(copies.limit-len(copies.bytes), bufferedEntryBytesMax)) {
		return p.Log.Read(e.offset, upTo, bytesMax, atLeastOne)
	}
	p.handler.World.Trace.Sometimes("a fetch reads from the write buffer", true)
	from := len(copies.bytes)
	copies.bytes = records.AppendBuffered(copies.bytes)
	e.outcome.buffered = copies.bytes[from:]
	return records, nil
}
