package network

import "odradek/core/env"

var _ env.FrameLimiter = (*endpoint)(nil)

// LiftFrameLimit implements env.FrameLimiter.
func (e *endpoint) LiftFrameLimit() { e.limited = false }

// evictLimited ends the shard's connections under the initial frame limit that hold the most, until
// a frame of e fits into their share. It reports false if e was one of them.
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
		largest.say(rst)
		largest.end(env.ErrEvicted)
	}
	return false
}
