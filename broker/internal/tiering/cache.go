package tiering

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// The cache has a block for each segment that readers need. A download belongs to its block, so
// readers share it and no deadline of theirs cancels it.
//
// If more partitions are read than fit, evicting by age would discard every block before its reader
// is done with it. A block that is being read therefore stays, and other readers wait their turn.

const (
	// blocksMax limits a shard's blocks, each of which may hold a file descriptor.
	blocksMax = 128
	// segmentsPerBlock keeps the cached and lent files at a quarter of the open segments.
	segmentsPerBlock = 6
	// memoryBlocksMax limits the segments in memory: downloads, and blocks that no disk accepts.
	memoryBlocksMax = 12
	// aheadMax is the most blocks that are downloaded ahead of a sequential reader.
	aheadMax = 8
	// A block that was not read to its end may be evicted after claimTime without a read. Any block is
	// dropped after idleTime.
	claimTime, idleTime = 5 * time.Second, 5 * time.Minute
	// tendInterval is the time between checks for idle blocks and full disks.
	tendInterval = time.Second
)

// cache holds the downloaded segments of a shard.
type cache struct {
	manager *Manager
	// blocks are in the order of their creation.
	blocks               []*block
	blocksMax, memoryMax int
	// waiting has the partitions whose readers found no room. freed signals that there may be some.
	waiting []*partition
	freed   task.Signal
	tending bool
	// buffers are the spare buffers of downloads.
	buffers [][]byte
	// writes lets one block at a time write its file, so that a turn of the loop copies only one step.
	writes slots
	// lent are the files that responses may still hold.
	lent []env.PinnedFile
}

func (c *cache) init(m *Manager) {
	c.manager, c.blocksMax = m, m.World.Limit("blocks in the remote cache", 2, blocksMax)
	if m.SegmentsOpen > 0 {
		c.blocksMax = min(c.blocksMax, max(m.SegmentsOpen/segmentsPerBlock, 2))
	}
	c.writes.limit = 1
	c.memoryMax = m.MemoryShare(memoryDivisor,
		m.World.Limit("remote blocks in memory", 1, memoryBlocksMax)*m.limits.segmentBytes)
}

// usage sums some blocks.
type usage struct{ blocks, bytes, memory int64 }

func (u *usage) add(b *block, sign int64) {
	u.blocks, u.bytes = u.blocks+sign, u.bytes+sign*b.size
	if b.file == nil || b.loading {
		u.memory += sign * b.size
	}
}

// exceeds reports whether another block would exceed a limit. The first block always fits.
func (u usage) exceeds(limit usage, size int64) bool {
	return u.blocks > 0 && (u.blocks >= limit.blocks || u.bytes+size > limit.bytes ||
		u.memory > 0 && u.memory+size > limit.memory)
}

// admit evicts blocks until another one fits, and reports whether it does. Blocks that are read
// ahead get only part of the cache, so that they cannot keep other readers waiting.
func (c *cache) admit(size int64, ahead bool) bool {
	m := c.manager
	now := m.World.Loop.Now()
	limit := usage{int64(c.blocksMax), m.Node.Remote.CacheBytes / int64(m.World.Shards.Count()),
		int64(c.memoryMax)}
	var all, kept usage
	for _, b := range c.blocks {
		if all.add(b, 1); !b.isEvictable(now) {
			kept.add(b, 1)
		}
	}
	if kept.exceeds(limit, size) || ahead && (len(c.waiting) > 0 ||
		kept.exceeds(usage{limit.blocks * 3 / 4, limit.bytes * 3 / 4, limit.memory * 3 / 4}, size)) {
		return false
	}
	for all.exceeds(limit, size) {
		// Evicting a file frees no memory.
		onlyMemory := !(usage{all.blocks, all.bytes, 0}).exceeds(limit, size)
		var oldest *block
		for _, b := range c.blocks {
			if b.isEvictable(now) && (b.file == nil || !onlyMemory) &&
				(oldest == nil || b.usedAt < oldest.usedAt) {
				oldest = b
			}
		}
		m.World.Trace.Sometimes("a remote block is evicted before it is finished", !oldest.finished)
		all.add(oldest, -1)
		c.drop(oldest)
	}
	return true
}

// request starts to download the segment with an offset. It returns nil if there is no room.
func (c *cache) request(p *partition, offset kafka.Offset, ahead bool) *block {
	m := c.manager
	size := int64(m.limits.segmentBytes)
	admitted := !m.Stopping && !p.Retired && c.admit(size, ahead)
	if m.World.Trace.Sometimes("a remote read waits for room in the cache", !admitted); !admitted {
		if !ahead && !p.waiting {
			p.waiting, c.waiting = true, append(c.waiting, p)
		}
		return nil
	}
	b := &block{partition: p, base: offset, end: offset + 1, size: size, loading: true, ahead: 1}
	c.blocks, p.blocks = append(c.blocks, b), append(p.blocks, b)
	m.World.Loop.Spawn("download a segment", b.load)
	if !c.tending {
		c.tending = true
		m.World.Loop.Spawn("tend the remote cache", c.tend)
	}
	return b
}

// find returns the block that has or will have an offset, or nil.
func (p *partition) find(offset kafka.Offset) *block {
	for _, b := range p.blocks {
		if b.base <= offset && offset < b.end {
			return b
		}
	}
	return nil
}

// drop removes a block. Responses that are being sent keep its file readable.
func (c *cache) drop(b *block) {
	if b.dropped {
		return
	}
	is := func(other *block) bool { return other == b }
	c.blocks = slices.DeleteFunc(c.blocks, is)
	b.partition.blocks = slices.DeleteFunc(b.partition.blocks, is)
	b.dropped, b.data = true, nil
	b.closeFile()
}

func (c *cache) dropIf(obsolete func(*block) bool) {
	for _, b := range slices.Clone(c.blocks) {
		if obsolete(b) {
			c.drop(b)
		}
	}
}

// tend wakes waiting readers, and frees what is idle or on a disk that needs the space.
func (c *cache) tend(t *task.Task) {
	for len(c.blocks)+len(c.waiting) > 0 && !c.manager.Stopping {
		if c.freed.Wait(t, t.Now().Plus(tendInterval), "changes of the remote cache") != nil {
			c.buffers = nil
		}
		c.dropIf(func(b *block) bool {
			return !b.loading && (t.Now().Since(b.usedAt) >= idleTime ||
				b.file != nil && (b.dir.Failed() != nil || b.dir.Disk.Full()))
		})
		waiting := c.waiting
		c.waiting = nil
		for _, p := range waiting {
			p.waiting = false
			p.wakeReaders()
		}
	}
	c.tending, c.buffers = false, nil
}

// mayLend reports whether a response may hold a block's file until the client has received it.
// Stalled clients could otherwise keep any number of evicted files open.
func (c *cache) mayLend(b *block) bool {
	c.lent = slices.DeleteFunc(c.lent, func(f env.PinnedFile) bool { return !f.PinnedBehind(0) })
	file, tracked := b.file.(env.PinnedFile)
	if !tracked || slices.Contains(c.lent, file) {
		return true
	} else if len(c.lent) >= c.blocksMax/2 {
		return false
	}
	c.lent = append(c.lent, file)
	return true
}
