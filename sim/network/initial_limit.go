package network

import "odradek/core/env"

// LiftFrameLimit implements env.Conn.
func (e *endpoint) LiftFrameLimit() { e.limited = false }

// evictLimited makes room for e's next frame of the given length. The shard's connections that are
// still subject to Options.InitialFrameBytesMax share a memory budget. evictLimited closes such
// connections, starting with the one that buffers most, until the frame fits. It returns false if
// it closed e itself.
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
