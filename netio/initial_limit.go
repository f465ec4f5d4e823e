package netio

import (
	"cmp"
	"slices"

	"odradek/core/env"
)

// limitedCopiedBytesMax is the amount of buffered response data above which an unauthenticated
// connection delivers no more requests. It replaces copiedBytesMax for as long as the initial frame
// limit (Options.InitialFrameBytesMax) applies.
const limitedCopiedBytesMax = pieceBytesMin

// limitFrames puts a new connection under the initial frame limit, if its listener has one.
func (c *conn) limitFrames() {
	if c.options.InitialFrameBytesMax > 0 {
		c.limited = true
		c.evictable = c.shard.addEvictable(func() { c.end(env.ErrEvicted) })
		c.shard.limitedBytesMax = max(c.shard.limitedBytesMax, c.options.InitialBufferedBytesMax())
	}
}

// LiftFrameLimit implements env.Conn.
func (c *conn) LiftFrameLimit() {
	if c.limited {
		c.limited = false
		c.shard.evictable.Remove(c.evictable)
		c.shard.limitedBytes -= c.heldBytes()
		c.maybeResume()
	}
}

// addBuffered adjusts the shard's count of buffered bytes on behalf of the connection.
func (c *conn) addBuffered(bytes int64) {
	c.shard.bufferedBytes += bytes
	if c.limited {
		c.shard.limitedBytes += bytes
	}
}

// evictLimited frees memory by closing unauthenticated connections (those still under the initial
// frame limit), largest buffers first. Throttling them instead would block authentication for every
// new client. It stops when the remaining ones hold at most half of limitedBytesMax, so that it
// need not run again soon.
func (s *Shard) evictLimited() {
	var holders []*conn
	for _, c := range s.conns {
		if c.limited && c.heldBytes() > 0 {
			holders = append(holders, c)
		}
	}
	slices.SortFunc(holders, func(a, b *conn) int { return cmp.Compare(b.heldBytes(), a.heldBytes()) })
	for _, c := range holders {
		if s.limitedBytes <= s.limitedBytesMax/2 {
			return
		}
		c.end(env.ErrEvicted)
	}
}
