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
// readers find it too, until it can share a write with others of its log. Under Background and at
// a low load, it is written at the end of the turn instead; see turn.go.

const (
	// bufferedMsMax is how long a batch stays in the write buffer, and thus how far a segment file
	// lags behind its log for other programs.
	bufferedMsMax = 1000
	// promptWritesMax is how many writes per second a Home makes at the end of the turn although they
	// could wait. They cost little, and keep the files of a lightly loaded node up to date.
	promptWritesMax = 100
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
	// promptWrites counts the writes at the end of a turn in the second that ends at promptUntil.
	promptWrites int
	promptUntil  kafka.Instant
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

// scheduleWrite decides when the batch that was just appended is written, if it is buffered.
func (l *Log) scheduleWrite() {
	if l.config.FlushPolicy == Background || l.writesPromptly() {
		l.flushAtTurnEnd()
	} else {
		l.home.setWriteTimer()
	}
}

// writesPromptly reports whether to add a Durable log to those that are written at the end of the
// turn. The metadata log is always added, because its files may be salvaged without the journal.
func (l *Log) writesPromptly() bool {
	h, w := l.home, &l.home.writeBehind
	if l.flushQueued || l.chain.Active().BufferedBytes == 0 {
		return false
	}
	if now := h.Loop.Now(); now >= w.promptUntil {
		w.promptWrites, w.promptUntil = 0, now.Plus(time.Second)
	}
	w.promptWrites++
	return w.promptWrites <= h.limits.promptWrites || l.topic == kafka.MetadataTopic
}

// WriteBuffered writes the batches that are still in the write buffer. Call it before reading the
// log's files by name.
func (l *Log) WriteBuffered() error {
	if err := l.Failed(); err != nil {
		return err
	}
	if err := l.chain.Active().Flush(); err != nil {
		return l.writeFailed(err)
	}
	return nil
}

// Unwritten returns a copy of the batches that the active segment's file does not have yet.
func (l *Log) Unwritten() []byte {
	if l.failed != nil || l.chain.Active().BufferedBytes == 0 {
		return nil
	}
	s := l.chain.Active()
	return s.AppendBuffered(nil, kafka.Position(s.Size-s.BufferedBytes), s.BufferedBytes)
}

// setWriteTimer sets the timer, unless the write buffer needs no attention.
func (h *Home) setWriteTimer() {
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
	h.setWriteTimer()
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
	h.setWriteTimer()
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
	if l.Failed() != nil || offset < l.LocalStartOffset() || offset >= l.logEndOffset {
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
	return r.segment.AppendBuffered(dst, r.Position, r.Length)
}
