package bridge

import "sync"

const (
	// bufferBytes is the size from which a buffer applies backpressure.
	bufferBytes = 1 << 20
	// frameOverhead is what a queued frame counts in addition to its bytes.
	frameOverhead = 64
)

// queue passes frames between two goroutines. It has its own lock.
type queue struct {
	mu      sync.Mutex
	changed sync.Cond
	frames  [][]byte
	bytes   int
	closed  bool
}

func newQueue() *queue {
	q := &queue{}
	q.changed.L = &q.mu
	return q
}

// put adds a frame even if the queue is full. A closed queue discards it.
func (q *queue) put(frame []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return
	}
	q.frames = append(q.frames, frame)
	q.bytes += len(frame) + frameOverhead
	q.changed.Broadcast()
}

// take removes the oldest frame. If there is none, it returns nil and whether the queue is closed.
// With wait, it returns nil only in that case.
func (q *queue) take(wait bool) (frame []byte, closed bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for wait && len(q.frames) == 0 && !q.closed {
		q.changed.Wait()
	}
	if len(q.frames) == 0 {
		return nil, q.closed
	}
	frame = q.frames[0]
	q.frames[0] = nil
	q.frames = q.frames[1:]
	q.bytes -= len(frame) + frameOverhead
	q.changed.Broadcast()
	return frame, false
}

func (q *queue) size() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytes
}

// awaitSpace waits while the queue is full and open.
func (q *queue) awaitSpace() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.bytes >= bufferBytes && !q.closed {
		q.changed.Wait()
	}
}

// close ends the queue after its current frames.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.changed.Broadcast()
}
