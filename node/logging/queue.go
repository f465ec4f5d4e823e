package logging

import (
	"bytes"
	"io"
	"sync"
	"time"
)

// queueBytesMax bounds the output that is buffered for a blocked writer: about 20,000 lines.
const queueBytesMax = 4 << 20

// Queue is a writer that never blocks. A goroutine forwards its lines. Lines that would exceed
// queueBytesMax are dropped.
type Queue struct {
	wake, done chan struct{}

	mutex   sync.Mutex
	pending []byte
	dropped int
	closed  bool
}

// NewQueue starts a queue in front of w. After lines were dropped, the queue's goroutine calls
// onDropped with their number as soon as the queue has capacity again.
func NewQueue(w io.Writer, onDropped func(lines int)) *Queue {
	q := &Queue{wake: make(chan struct{}, 1), done: make(chan struct{})}
	go q.drain(w, onDropped) // runs until Close
	return q
}

// Write queues or drops one line.
func (q *Queue) Write(line []byte) (int, error) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if len(q.pending)+len(line) > queueBytesMax {
		q.dropped++
	} else {
		q.pending = append(q.pending, line...)
	}
	q.signal()
	return len(line), nil
}

// Close waits until the queued lines are written, and reports whether that happened in time.
func (q *Queue) Close(timeout time.Duration) bool {
	q.mutex.Lock()
	q.closed = true
	q.signal()
	q.mutex.Unlock()
	select {
	case <-q.done:
		return true
	case <-time.After(timeout):
		return false
	}
}

func (q *Queue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

func (q *Queue) drain(w io.Writer, onDropped func(lines int)) {
	defer close(q.done)
	for {
		q.mutex.Lock()
		lines, dropped, closed := q.pending, q.dropped, q.closed
		q.pending, q.dropped = nil, 0
		q.mutex.Unlock()
		if dropped > 0 {
			onDropped(dropped)
		}
		// One write per line keeps lines whole on a pipe that several processes share.
		for line := range bytes.Lines(lines) {
			_, _ = w.Write(line) // there is nowhere to report the error
		}
		if len(lines) == 0 && dropped == 0 {
			if closed {
				return
			}
			<-q.wake
		}
	}
}
