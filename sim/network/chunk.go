package network

import (
	"slices"

	"odradek/core/env"
	"odradek/core/env/diskguard"
	"odradek/core/kafka"
	"odradek/sim/internal/schedule"
)

// source is the interface that simulated files implement in addition to env.File.
type source interface {
	// PinRange keeps a range readable until UnpinRange, as Pin does for the whole file.
	PinRange(position kafka.Position, length int64)
	UnpinRange(position kafka.Position, length int64)
	// Pull reads data at transmission time, and blocks the lane while the device works.
	Pull(p []byte, position kafka.Position, lane *schedule.Lane) int
}

// chunk is queued data: bytes, or the remainder of a file range.
type chunk struct {
	bytes    []byte // in a pooled buffer
	sent     int
	file     env.File
	position kafka.Position
	length   int64
	// whole is the original file range. It is kept for UnpinRange, because position and length change
	// as the range is sent.
	whole env.Chunk
}

// chunks is a send queue.
type chunks struct {
	list  []chunk
	first int
}

// add queues a chunk and returns its size. Bytes are appended to the last buffer if they fit.
func (q *chunks) add(c *env.Chunk, buffers *bufferPool) int64 {
	if c.File == nil {
		if len(c.Bytes) > 0 {
			q.addBytes(c.Bytes, buffers)
		}
		return int64(len(c.Bytes))
	}
	if c.Length <= 0 {
		return 0
	}
	file := diskguard.Unwrap(c.File)
	if s, ok := file.(source); ok {
		s.PinRange(c.Position, c.Length)
	} else {
		file.Pin()
	}
	q.list = append(q.list, chunk{file: file, position: c.Position, length: c.Length, whole: *c})
	return c.Length
}

func (q *chunks) addBytes(p []byte, buffers *bufferPool) {
	if last := len(q.list) - 1; last >= q.first {
		b := &q.list[last]
		if b.file == nil && len(p) <= cap(b.bytes)-len(b.bytes) {
			b.bytes = append(b.bytes, p...)
			return
		}
	}
	b := buffers.take(len(p))
	copy(b, p)
	q.list = append(q.list, chunk{bytes: b})
}

// pop removes the first chunk, which has been sent or is being discarded.
func (q *chunks) pop(buffers *bufferPool) {
	c := &q.list[q.first]
	if c.file == nil {
		buffers.put(c.bytes)
	} else {
		if s, ok := c.file.(source); ok {
			s.UnpinRange(c.whole.Position, c.whole.Length)
		} else {
			c.file.Unpin()
		}
	}
	*c = chunk{}
	q.first++
	q.list, q.first = compact(q.list, q.first)
}

// compact removes a queue's consumed elements, which precede first, once they make up half of it.
// Under backpressure a queue may never become empty.
func compact[T any](queue []T, first int) ([]T, int) {
	if 2*first < len(queue) {
		return queue, first
	}
	return slices.Delete(queue, 0, first), 0
}

func (q *chunks) drop(buffers *bufferPool) {
	for q.first < len(q.list) {
		q.pop(buffers)
	}
}

// gather fills p from the queue at transmission time. It stops early if a file range cannot be read
// completely.
func (e *endpoint) gather(p []byte) (filled int) {
	buffers := &e.network().buffers
	for filled < len(p) && e.queue.first < len(e.queue.list) {
		c := &e.queue.list[e.queue.first]
		var n int
		if c.file == nil {
			n = copy(p[filled:], c.bytes[c.sent:])
			c.sent += n
			filled += n
			e.unsent -= int64(n)
			if c.sent == len(c.bytes) {
				e.queue.pop(buffers)
			}
			continue
		}
		want := int(min(c.length, int64(len(p)-filled)))
		n = e.pull(c, p[filled:filled+want])
		filled += n
		e.unsent -= int64(n)
		c.position += kafka.Position(n)
		c.length -= int64(n)
		if n < want {
			return filled
		}
		if c.length == 0 {
			e.queue.pop(buffers)
		}
	}
	return filled
}

// pull reads part of a file range. If the range is not in the page cache, the read blocks the lane
// (the simulated thread), as sendfile would.
func (e *endpoint) pull(c *chunk, p []byte) int {
	s, ok := c.file.(source)
	if !ok {
		n, err := c.file.ReadNow(p, c.position)
		if err != nil {
			return 0
		}
		return n
	}
	return s.Pull(p, c.position, e.stack.lane)
}
