package log

import (
	"errors"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// The journal makes a small batch durable, and recovery rewrites it whether or not its segment has
// it. Such a batch therefore waits in the write buffer (segment.WriteBuffer), where caught-up
// readers find it too, until it can share a write with others of its log. Under Background, the
// buffer only lasts until the end of the turn; see turn.go.

const (
	// bufferedMsMax is how long a batch stays in the write buffer, and thus how far a segment file
	// lags behind its log for other programs.
	bufferedMsMax = 1000
	// backgroundBatchMax is the largest batch that is buffered under Background. Few larger ones would
	// share a write within a turn.
	backgroundBatchMax = 4 << 10
	// segmentWriteWork is the cost of writing a segment's buffered batches, for task.Task.Pace.
	segmentWriteWork = 20
)

// writeBehind empties the write buffer of a Home as its batches expire.
type writeBehind struct {
	delay time.Duration
	timer *task.Timer
	// active is set while the timer is pending or its task runs.
	active bool
}

// LimitBuffer lowers the memory for small batches that are not in their segments yet. Call it
// before any log is opened.
func (h *Home) LimitBuffer(bytes int) {
	h.writeBuffer = segment.NewWriteBuffer(h.Loop, min(bytes, h.limits.bufferedBytes),
		h.limits.chunkBytes, min(segment.BufferedBatchMax, h.limits.bypassedBytes))
}

// bufferFor returns the buffer for a batch, or nil if it must be written at once.
func (l *Log) bufferFor(b batch.Batch) *segment.WriteBuffer {
	if l.config.FlushPolicy == Background && len(b) > backgroundBatchMax {
		return nil
	}
	return &l.home.writeBuffer
}

// scheduleWrites sets the timer, unless the write buffer needs no attention.
func (h *Home) scheduleWrites() {
	w := &h.writeBehind
	if w.active || h.writeBuffer.IsIdle() {
		return
	}
	w.active = true
	w.timer.Set(min(h.writeBuffer.Oldest(), h.Loop.Now()).Plus(w.delay))
}

// onWriteTimer starts writeExpired if it has work.
func (h *Home) onWriteTimer() {
	h.writeBuffer.Shrink()
	if h.hasExpiredBatches() {
		h.Loop.Spawn("write buffered batches", h.writeExpired)
		return
	}
	h.writeBehind.active = false
	h.scheduleWrites()
}

func (h *Home) hasExpiredBatches() bool {
	oldest := h.writeBuffer.Oldest()
	return oldest != kafka.Never && h.Loop.Now().Since(oldest) >= h.writeBehind.delay
}

// writeExpired writes the segments that have expired batches.
func (h *Home) writeExpired(t *task.Task) {
	h.sometimes("buffered batches expire", true)
	for h.hasExpiredBatches() {
		if h.mustRetryWrite(h.writeBuffer.WriteOldest()) {
			t.Sleep(segment.SpaceRetryInterval)
		}
		t.Pace(segmentWriteWork)
	}
	h.writeBehind.active = false
	h.scheduleWrites()
}

// mustRetryWrite handles the result of writing buffered batches. A full disk can fail such a write
// although its space was reserved. Any other error takes the log directory offline.
func (h *Home) mustRetryWrite(err error) bool {
	if errors.Is(err, env.ErrNoSpace) {
		return true
	}
	if err != nil {
		h.Journal.Fail(err)
		h.writeBuffer.Discard()
	}
	return false
}

// ReadBuffered is like Read, for a caught-up reader whose batches are all in the write buffer. Read
// would first write them to their file. The range has no File: call its AppendBuffered before
// anything else uses the log. ok is false if Read must be used instead.
func (l *Log) ReadBuffered(
	offset, upTo kafka.Offset, maxBytes int, atLeastOne bool,
) (r Range, ok bool) {
	if l.failed != nil || offset < l.LocalStartOffset() || offset >= l.logEndOffset {
		return Range{}, false
	}
	s := l.chain.Active()
	if s.BufferedBytes == 0 || offset < s.FirstBuffered {
		return Range{}, false
	}
	q := query{offset: offset, upTo: upTo, maxBytes: int64(maxBytes), atLeastOne: atLeastOne}
	first, last, ok := l.findInTail(l.tail.Find(offset), &q)
	if !ok {
		return Range{}, false
	}
	return rangeWithoutFile(s, first, last), true
}

// AppendBuffered appends the batches of a range from ReadBuffered to dst.
func (r *Range) AppendBuffered(dst []byte) []byte {
	return r.segment.AppendBuffered(dst, int64(r.Position), int64(r.Position)+r.Length)
}
