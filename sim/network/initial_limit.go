package network

import "odradek/core/env"

var _ env.FrameLimiter = (*endpoint)(nil)

// LiftFrameLimit implements env.FrameLimiter.
func (e *endpoint) LiftFrameLimit() { e.limited = false }

// evictLimited closes the shard's connections that are under the initial frame limit, largest
// first, until e's frame fits in their shared budget. It returns false if it closed e.
func (e *endpoint) evictLimited(length int64) bool {
	for e.state == open {
		total, largest, most := length, e, e.buffered+length
		for _, other := range e.host.endpoints {
			if other.stack == e.stack && other.limited && other.state == open {
				total += other.buffered
				if other.buffered > most {
					largest, most = other, other.buffered
				}
			}
		}
		if total <= e.options.InitialBufferedBytesMax() {
			return true
		}
		largest.sendEnd(rst)
		largest.end(env.ErrEvicted)
	}
	return false
}
