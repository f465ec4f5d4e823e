package tiering

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

const (
	// readersMax limits the readers that a partition remembers.
	readersMax = 64
	// sequentialSteps is how often a reader must continue before it counts as sequential. A client
	// that wants one record continues once, because it sends its next fetch early.
	sequentialSteps = 2
	// A reader's first blocks have firstChunks. A sequential one soon reads windowChunks ahead.
	firstChunks, windowChunks = 4, 16
	// aheadMax is the most blocks that are downloaded ahead of a reader.
	aheadMax = 8

	// A reader claims its blocks for three of its pauses, but for at least claimTime, or
	// sequentialClaimTime once it is sequential. After pauseMax it counts as a new reader.
	claimTime, sequentialClaimTime = 5 * time.Second, 30 * time.Second
	pauseMax                       = time.Hour
	// rereadTime is the claim on a block that has been read to its end. It lasts until the fetch has
	// found out whether the records fit into its response.
	rereadTime = 20 * time.Millisecond
)

// reader is a series of reads in a partition, each of which starts within or right after the result
// of the previous one. It determines how much is downloaded, and how long the cache keeps that.
type reader struct {
	partition *partition
	// The last read asked for bytesMax at readAt, and returned the offsets [offset, next) in length
	// bytes.
	offset, next     kafka.Offset
	bytesMax, length int64
	readAt           kafka.Instant
	// pause is the longest recent time between two reads.
	pause time.Duration
	// steps counts the reads that have moved forward, and consumed the bytes that they have passed.
	steps    int
	consumed int64
	// outran is the value of consumed when the reader last waited for the store, or 0 if it is slow.
	outran int64
	// rereads is set if the reader has used only part of a result, as a share group does.
	rereads bool
	// countedIn is the last round of the cache that has counted the reader.
	countedIn int64
}

// readerAt returns the reader that a query continues, or a new one, and moves it there.
func (p *partition) readerAt(q Query, now kafka.Instant) *reader {
	r := &reader{partition: p, offset: q.Offset, next: q.Offset, readAt: now}
	for i, known := range slices.Backward(p.readers) {
		if known.offset <= q.Offset && q.Offset <= known.next && now.Since(known.readAt) < pauseMax {
			r = known
			p.readers = slices.Delete(p.readers, i, i+1)
			break
		}
	}
	if len(p.readers) == readersMax {
		p.readers = slices.Delete(p.readers, 0, 1)
	}
	p.readers = append(p.readers, r)
	if q.Offset > r.offset {
		r.advance(q.Offset)
	}
	r.pause = max(r.pause, now.Since(r.readAt))
	r.readAt = now
	r.bytesMax = int64(q.BytesMax)
	if r.isSlow() {
		r.outran = 0
	}
	return r
}

// advance moves the reader past all or part of its last result, and releases a finished block.
func (r *reader) advance(offset kafka.Offset) {
	if b := r.partition.find(r.offset); b != nil && b.end <= offset && b.reader == r {
		b.claimedUntil = 0
		r.partition.manager.cache.changed.Notify()
	}
	passed := r.length * int64(offset-r.offset) / int64(r.next-r.offset)
	r.rereads = r.rereads || offset < r.next
	r.consumed += passed
	r.length -= passed
	r.offset = offset
	r.steps++
	r.pause -= r.pause / 8
}

// record notes the result of a read of a block, which is empty if the reader has to wait.
func (r *reader) record(b *block, result *Records) {
	if result.Length > 0 {
		r.next = result.NextOffset
		r.length = result.Length
	} else if b.loading && !r.isSlow() {
		r.outran = r.consumed
	}
	if result.Length > 0 && result.NextOffset == b.end {
		b.reader = r
		b.claimedUntil = r.readAt.Plus(rereadTime)
		if r.rereads {
			b.claimedUntil = b.claimedUntil.Plus(2 * r.pause)
		}
	} else {
		r.claim(b)
	}
}

func (r *reader) isSequential() bool { return r.steps >= sequentialSteps }

func (r *reader) isSlow() bool { return r.pause > presentTime }

// claim keeps a block in the cache until the reader is overdue.
func (r *reader) claim(b *block) {
	least := claimTime
	if r.isSequential() || b.undivided {
		least = sequentialClaimTime
	}
	b.reader = r
	b.claimedUntil = max(b.claimedUntil, r.readAt.Plus(max(least, 3*r.pause)))
}

// window returns how many bytes are worth having ahead of a sequential reader. They are wasted if
// it stops, so they are an eighth of what it has consumed, unless that has made it wait.
func (r *reader) window() int64 {
	least := min(2*r.consumed, windowChunks*r.partition.manager.bucket.ChunkBytes)
	return max(least, r.consumed/8, 2*r.outran)
}

// blockBytes returns the size of the reader's next block. If the cache is too small for all
// readers, fast ones take turns with large blocks, and slow ones get small blocks.
func (r *reader) blockBytes() int64 {
	m := r.partition.manager
	c := &m.cache
	size := firstChunks * m.bucket.ChunkBytes
	if r.isSequential() {
		wanted := min(r.window(), c.limit().bytes/4, int64(m.limits.segmentBytes))
		if share := c.share(); r.isSlow() && share.blocks == 0 {
			wanted = min(wanted, share.bytes/2, r.bytesMax)
		} else if r.isSlow() {
			wanted = min(wanted, share.bytes/2)
		}
		size = max(size, wanted)
	}
	return min(size, c.link.blockBytesMax())
}

// readAhead renews a sequential reader's claims on the blocks after its current one, and requests
// another if its window and its share of the cache allow. That block calls readAhead again once it
// knows its end.
func (r *reader) readAhead() {
	p := r.partition
	c := &p.manager.cache
	b := p.find(r.offset)
	if b == nil || !r.isSequential() {
		return
	}
	var held usage
	ahead := b.unread() - b.size
	for {
		if !b.planned || b.err != nil {
			return
		}
		held.add(b, 1)
		ahead += b.size
		next := p.find(b.end)
		if next == nil {
			break
		}
		if held.blocks > aheadMax {
			return
		}
		b = next
		r.claim(b)
	}
	size := r.blockBytes()
	share := c.share()
	wanted := ahead+size/2 <= r.window() && b.end < p.Log.LocalStartOffset()
	if b.undivided {
		size = b.size // the next segment probably has no index either
	}
	fits := held.blocks <= aheadMax && held.blocks < share.blocks && held.bytes+size <= share.bytes
	if wanted && fits {
		c.request(p, b.end, r)
	}
}
