package fetch

import (
	"odradek/core/kafka"
	"odradek/core/log"
)

// The newest small batches of a log are still in its write buffer. A caught-up reader gets a copy
// of them, which saves a write and a read call for each partition. Once a leg has copied its limit,
// it has the remaining batches written, and sends them from their files.

const (
	// bufferedBytesMax limits such copies in a response. It is divided among the shards, and is at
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

// copyBuffer holds the records that a leg has copied from write buffers.
type copyBuffer struct {
	bytes []byte
	// limit is the most bytes that the leg may copy.
	limit int
	// lent is the capacity that bytes had when it was taken from a copyPool.
	lent int
}

// copyPool keeps the memory of copyBuffers for reuse. It belongs to the connections' shard.
type copyPool struct {
	free [][]byte
	// room is what the pool may keep in addition to its free and lent buffers.
	room int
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
	p.room += b.lent
	p.allowance += b.limit
	if size := cap(b.bytes); size > 0 && size <= p.room {
		p.room -= size
		p.free = append(p.free, b.bytes[:0])
	}
	*b = copyBuffer{}
}

// prepareCopies readies the buffer of a leg that is about to be read.
func (leg *fetchLeg) prepareCopies() {
	if f := leg.fetch; f.minBytes() <= bufferedMinBytesMax {
		limit := min(f.handler.bufferedPerLeg, len(leg.entries)*bufferedEntryBytesMax)
		f.handler.copyPool.lend(&leg.copies, limit)
	}
}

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
