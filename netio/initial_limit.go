package netio

import (
	"cmp"
	"slices"

	"odradek/core/env"
)

// limitedCopiedBytesMax is copiedBytesMax for a connection under the initial frame limit.
const limitedCopiedBytesMax = pieceBytesMin

var _ env.FrameLimiter = (*conn)(nil)

// limitFrames puts a new connection under the initial frame limit, if its listener has one.
func (c *conn) limitFrames() {
	if c.options.InitialFrameBytesMax > 0 {
		c.limited = true
		c.displaceable = c.shard.addDisplaceable(func() { c.end(env.ErrEvicted) })
		c.shard.limitedBytesMax = max(c.shard.limitedBytesMax, c.options.InitialBufferedBytesMax())
	}
}

// LiftFrameLimit implements env.FrameLimiter.
func (c *conn) LiftFrameLimit() {
	if c.limited {
		c.limited = false
		c.shard.displaceable.Remove(c.displaceable)
		c.shard.limitedBytes -= c.holds()
		c.reconsider()
	}
}

// count adds to the bytes that the shard has buffered for the connection.
func (c *conn) count(bytes int64) {
	c.shard.bufferedBytes += bytes
	if c.limited {
		c.shard.limitedBytes += bytes
	}
}

// evictLimited ends the connections under the initial frame limit that hold the most. Making them
// wait instead would keep every new client from logging in. It frees half of their share, so that
// it is seldom needed.
func (s *Shard) evictLimited() {
	var holders []*conn
	for _, c := range s.conns {
		if c.limited && c.holds() > 0 {
			holders = append(holders, c)
		}
	}
	slices.SortFunc(holders, func(a, b *conn) int { return cmp.Compare(b.holds(), a.holds()) })
	for _, c := range holders {
		if s.limitedBytes <= s.limitedBytesMax/2 {
			return
		}
		c.end(env.ErrEvicted)
	}
}
