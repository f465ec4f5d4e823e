package tiering

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

// If more is read than fits into the cache, evicting by age would discard every block before its
// reader returns. A claimed block therefore stays, and new blocks wait in a queue. The queue is
// served between fetches, so a returning consumer renews all its claims before it evicts anything.

// priority orders the queued blocks.
type priority int

const (
	// blocking means that a task waits for the block, and will release it at once.
	blocking priority = iota
	// demanded means that a fetch waits for the block.
	demanded
	// speculative means that a sequential reader will probably need the block.
	speculative
	// dormant blocks only keep their places in the queue.
	dormant
)

const (
	// A waiting reader is woken every wakeInterval, so one that is idle for presentTime has left.
	wakeInterval, presentTime = 500 * time.Millisecond, 1500 * time.Millisecond
	// If the queue stands still for starveTime, a waiting reader may revoke claims within the cache's
	// allowance, and after starveTimeMax beyond it.
	starveTime, starveTimeMax = 200 * time.Millisecond, 10 * time.Second
	// Each download adds 1/allowanceDivisor of its size to the allowance.
	allowanceDivisor = 16
)

func (b *block) priority(now kafka.Instant) priority {
	switch {
	case !b.planned:
		return dormant
	case b.awaited > 0:
		return blocking
	case now < b.demandedUntil:
		return demanded
	case b.reader != nil && b.reader.isSequential() && now.Since(b.reader.readAt) < claimTime:
		return speculative
	}
	return dormant
}

// demand notes that a reader waits for the block.
func (b *block) demand(now kafka.Instant) {
	if now >= b.demandedUntil {
		b.demandedSince = now
		b.partition.manager.cache.changed.Notify()
	}
	b.demandedUntil = now.Plus(presentTime)
}

// usage sums some blocks.
type usage struct{ blocks, bytes, memory int64 }

func (u *usage) add(b *block, sign int64) {
	u.blocks += sign
	u.bytes += sign * b.size
	if b.file == nil || b.loading {
		u.memory += sign * b.size
	}
}

// exceeds reports whether another block would exceed a limit. The first block always fits.
func (u usage) exceeds(limit usage, size int64) bool {
	if u.blocks == 0 {
		return false
	}
	lacksMemory := u.memory > 0 && u.memory+size > limit.memory
	return u.blocks >= limit.blocks || u.bytes+size > limit.bytes || lacksMemory
}

// without returns a limit less one part in so many.
func (u usage) without(parts int64) usage {
	return usage{u.blocks - u.blocks/parts, u.bytes - u.bytes/parts, u.memory - u.memory/parts}
}

func (c *cache) limit() usage {
	m := c.manager
	bytes := m.Node.Remote.CacheBytes / int64(m.World.Shards.Count())
	return usage{int64(c.blocksMax), bytes, int64(c.memoryMax)}
}

// limitFor returns how far a priority may fill the cache with claims. Each leaves room for the
// higher ones.
func (c *cache) limitFor(p priority) usage {
	switch p {
	case blocking:
		return c.limit()
	case demanded:
		return c.limit().without(16)
	}
	return c.limit().without(4)
}

// share returns the blocks and bytes up to which each reader may read ahead.
func (c *cache) share() usage {
	limit := c.limitFor(speculative)
	readers := max(c.readers, 1)
	return usage{blocks: limit.blocks / readers, bytes: limit.bytes / readers}
}

func (c *cache) countReaders(now kafka.Instant) {
	c.round++
	c.readers = 0
	for _, blocks := range [][]*block{c.blocks, c.queue} {
		for _, b := range blocks {
			if b.reader != nil && b.reader.countedIn != c.round && !b.isEvictable(now) {
				b.reader.countedIn = c.round
				c.readers++
			}
		}
	}
}

// admitQueued starts downloads by priority and age, up to the first that has to wait.
func (c *cache) admitQueued(now kafka.Instant) (blocked bool) {
	for p := blocking; p < dormant; p++ {
		for i := 0; i < len(c.queue); {
			if c.queue[i].priority(now) != p {
				i++
				continue
			}
			if !c.admit(c.queue[i], p, now) {
				return true
			}
			c.queue = slices.Delete(c.queue, i, i+1)
		}
	}
	return false
}

// admit lets a block download, if the link and the cache have room.
func (c *cache) admit(b *block, p priority, now kafka.Instant) bool {
	demand := p != speculative
	if !c.link.admits(demand) {
		return false
	}
	fits := c.fits(b, p, now)
	for !fits && demand && c.revokeClaim(b, now) {
		fits = c.fits(b, p, now)
	}
	c.manager.World.Trace.Sometimes("a remote read waits for room in the cache", !fits)
	if !fits {
		return false
	}
	c.evictFor(b.size, now)
	c.blocks = append(c.blocks, b)
	c.admittedAt = now
	c.allowance = min(c.allowance+b.size/allowanceDivisor, allowanceMax)
	b.admitted = true
	b.flight = c.link.start(b.size, demand)
	b.changed.Broadcast()
	return true
}

// fits reports whether the claimed blocks leave room for another.
func (c *cache) fits(b *block, p priority, now kafka.Instant) bool {
	var claimed usage
	for _, other := range c.blocks {
		if !other.isEvictable(now) {
			claimed.add(other, 1)
		}
	}
	return !claimed.exceeds(c.limitFor(p), b.size)
}

// revokeClaim releases the block with the fewest unread bytes for one whose reader is starving, and
// reports whether it did. Readers that have left would otherwise stop the others.
func (c *cache) revokeClaim(waiting *block, now kafka.Instant) bool {
	seenAt := now
	if waiting.awaited == 0 { // its fetch may have returned other records since
		seenAt = waiting.demandedUntil.Plus(-presentTime)
	}
	starved := seenAt.Since(max(waiting.demandedSince, c.admittedAt))
	if starved < starveTime || c.link.downloads > 0 {
		return false
	}
	var cheapest *block
	for _, b := range c.blocks {
		if c.mayRevoke(b, starved, now) && (cheapest == nil || b.unread() < cheapest.unread()) {
			cheapest = b
		}
	}
	if cheapest == nil {
		return false
	}
	c.allowance = max(c.allowance-cheapest.unread(), 0)
	cheapest.claimedUntil = 0
	return true
}

func (c *cache) mayRevoke(b *block, starved time.Duration, now kafka.Instant) bool {
	if b.loading || b.awaited > 0 || b.isEvictable(now) {
		return false
	}
	idle := now.Since(b.usedAt)
	if b.unread() <= c.allowance {
		return idle >= starveTime
	}
	return starved >= starveTimeMax && idle >= claimTime
}

// evictFor makes room for a block that fits. It evicts finished blocks first, and then by age.
func (c *cache) evictFor(size int64, now kafka.Instant) {
	limit := c.limit()
	var all usage
	for _, b := range c.blocks {
		all.add(b, 1)
	}
	for all.exceeds(limit, size) {
		// Evicting a file frees no memory.
		onlyMemory := !(usage{all.blocks, all.bytes, 0}).exceeds(limit, size)
		var victim *block
		for _, b := range c.blocks {
			helps := b.isEvictable(now) && (b.file == nil || !onlyMemory)
			if helps && (victim == nil || b.isEvictedBefore(victim)) {
				victim = b
			}
		}
		c.manager.World.Trace.Sometimes("a remote block is evicted before it is finished",
			victim.unread() > 0)
		all.add(victim, -1)
		c.drop(victim)
	}
}

func (b *block) isEvictable(now kafka.Instant) bool {
	return !b.loading && b.awaited == 0 && now >= b.claimedUntil
}

func (b *block) isEvictedBefore(other *block) bool {
	if finished := b.unread() == 0; finished != (other.unread() == 0) {
		return finished
	}
	return b.usedAt < other.usedAt
}
