package tiering

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// The cache has a block for each part of a segment that readers need. A download belongs to its
// block, so readers share it and no deadline of theirs cancels it.
//
//	requested  -->  planned  -->  admitted           -->  loaded    -->  dropped
//	reader.go       plan.go       admit.go, link.go       block.go

const (
	// blocksMax limits a shard's blocks, each of which may hold a file descriptor.
	blocksMax = 128
	// segmentsPerBlock keeps the cached and lent files at a quarter of the open segments.
	segmentsPerBlock = 6
	// memoryBlocksMax limits the segments in memory: downloads, and blocks that no disk accepts.
	memoryBlocksMax = 12
	// queuedMax limits the blocks that wait for their download.
	queuedMax = 4096
	// idleTime is how long a block without a claim stays after its last read.
	idleTime = 5 * time.Minute
	// The initial and the largest value of cache.allowance.
	allowanceFirst, allowanceMax = 1 << 20, 64 << 20
)

// cache holds the downloaded records of a shard.
type cache struct {
	manager *Manager
	// blocks have been admitted, and those in queue wait for that. Both have the oldest first.
	blocks, queue        []*block
	blocksMax, memoryMax int
	admittedAt           kafka.Instant
	// allowance is how many unread bytes may be evicted despite their claims.
	allowance int64
	// readers is the number of readers with blocks in the last round of tend.
	readers, round int64
	link           link
	indexes        indexCache
	plans          task.Semaphore
	// waiting has the partitions whose readers wait for a block.
	waiting []*partition
	// changed signals that a queued block may be admissible.
	changed task.Signal
	tending bool
	// buffers are the spare buffers of downloads.
	buffers [][]byte
	// writes lets one block at a time write its file, so that a turn of the loop copies only one step.
	writes task.Lock
	// lent are the files that responses may still hold.
	lent []env.File
}

func (c *cache) init(m *Manager) {
	c.manager, c.blocksMax = m, m.World.Limit("blocks in the remote cache", 2, blocksMax)
	if m.SegmentsOpen > 0 {
		c.blocksMax = min(c.blocksMax, max(m.SegmentsOpen/segmentsPerBlock, 2))
	}
	c.memoryMax = m.MemoryShare(memoryDivisor,
		m.World.Limit("remote blocks in memory", 1, memoryBlocksMax)*m.limits.segmentBytes)
	c.plans.SetLimit(plansMax)
	c.allowance = allowanceFirst
	c.link.capacity = capacityFirst
	c.indexes.byKey = map[string]remote.Index{}
	c.indexes.bytesMax = m.MemoryShare(indexMemoryDivisor, indexBytesMax)
	chunkBytes := m.World.Limit("bytes of a remote chunk", 64, remote.DefaultChunkBytes)
	m.bucket.ChunkBytes = int64(chunkBytes)
}

// request queues a block that starts at an offset, for a reader or nil. It returns nil if the queue
// is full.
func (c *cache) request(p *partition, offset kafka.Offset, r *reader) *block {
	m := c.manager
	if m.Stopping || p.Retired || !c.freeQueueSlot() {
		return nil
	}
	b := &block{partition: p, offset: offset, base: offset, end: offset + 1, loading: true}
	if r != nil {
		r.claim(b)
	}
	c.queue = append(c.queue, b)
	p.blocks = append(p.blocks, b)
	m.World.Loop.Spawn("download a segment", b.load)
	if !c.tending {
		c.tending = true
		m.World.Loop.Spawn("tend the remote cache", c.tend)
	}
	return b
}

// freeQueueSlot reports whether the queue can take a block, if need be in place of a dormant one.
func (c *cache) freeQueueSlot() bool {
	if len(c.queue) < queuedMax {
		return true
	}
	oldest := c.queue[0]
	if !oldest.planned || oldest.priority(c.manager.World.Loop.Now()) != dormant {
		return false
	}
	c.drop(oldest)
	return true
}

// find returns the block that has or will have an offset, or nil.
func (p *partition) find(offset kafka.Offset) *block {
	var found *block
	for _, b := range p.blocks {
		if b.base <= offset && offset < b.end && (found == nil || !found.planned) {
			found = b
		}
	}
	return found
}

// drop removes a block. Responses that are being sent keep its file readable.
func (c *cache) drop(b *block) {
	if b.dropped {
		return
	}
	is := func(other *block) bool { return other == b }
	c.blocks = slices.DeleteFunc(c.blocks, is)
	c.queue = slices.DeleteFunc(c.queue, is)
	b.partition.blocks = slices.DeleteFunc(b.partition.blocks, is)
	b.dropped, b.data = true, nil
	b.closeFile()
	b.changed.Broadcast()
}

func (c *cache) dropIf(obsolete func(*block) bool) {
	for _, b := range slices.Concat(c.blocks, c.queue) {
		if obsolete(b) {
			c.drop(b)
		}
	}
}

// tend admits queued blocks, wakes waiting readers, and frees what is no longer needed.
func (c *cache) tend(t *task.Task) {
	sweepAt := t.Now().Plus(wakeInterval)
	for len(c.blocks)+len(c.queue)+len(c.waiting) > 0 && !c.manager.Stopping {
		c.countReaders(t.Now())
		blocked := c.admitQueued(t.Now())
		deadline := sweepAt
		if blocked { // claims expire without a signal
			deadline = min(deadline, t.Now().Plus(rereadTime))
		}
		_ = c.changed.Wait(t, deadline, "changes of the remote cache") // either way, check again
		if t.Now() >= sweepAt {
			c.sweep(t.Now())
			sweepAt = t.Now().Plus(wakeInterval)
		}
	}
	c.dropIf(func(b *block) bool { return !b.admitted })
	c.tending = false
	c.buffers = nil
}

func (c *cache) sweep(now kafka.Instant) {
	if c.link.downloads == 0 && now.Since(c.admittedAt) > wakeInterval {
		c.buffers = nil
	}
	c.dropIf(func(b *block) bool { return b.isObsolete(now) })
	waiting := c.waiting
	c.waiting = nil
	for _, p := range waiting {
		p.waiting = false
		p.wakeReaders()
	}
}

// isObsolete reports whether a block is abandoned, idle, or on a disk that needs the space.
func (b *block) isObsolete(now kafka.Instant) bool {
	switch {
	case !b.admitted:
		return b.planned && b.awaited == 0 && now >= b.claimedUntil
	case b.loading:
		return false
	case b.file != nil && (b.dir.Failed() != nil || b.dir.Disk.Full()):
		return true
	}
	return b.isEvictable(now) && now.Since(b.usedAt) >= idleTime
}

// mayLend reports whether a response may hold a block's file until the client has received it.
// Stalled clients could otherwise keep any number of evicted files open.
func (c *cache) mayLend(b *block) bool {
	c.lent = slices.DeleteFunc(c.lent, func(f env.File) bool { return !f.PinnedBehind(0) })
	if b.file == nil || slices.Contains(c.lent, b.file) {
		return true
	} else if len(c.lent) >= c.blocksMax/2 {
		return false
	}
	c.lent = append(c.lent, b.file)
	return true
}
