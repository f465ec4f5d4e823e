package replica

import (
	"math"

	"odradek/core/kafka"
)

// Awaited returns the lowest high watermark, flushed end offset and low watermark that a request
// waits for, or math.MaxInt64 where none waits. It is for checks, and scans all waiters.
func (r *Replica) Awaited() (highWatermark, flushed, lowWatermark kafka.Offset) {
	return r.waiting.acks.lowest(), r.waiting.flushes.lowest(), r.waiting.deletions.lowest()
}

// lowest does not rely on the order of the queue.
func (q *ackQueue) lowest() kafka.Offset {
	offset := kafka.Offset(math.MaxInt64)
	for i := range q.count {
		offset = min(offset, q.at(i).offset)
	}
	return offset
}
