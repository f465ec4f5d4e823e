package netio

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"odradek/core/env"
)

// memoryWaitTimeout is how long the first connection in Shard.waitingForMemory waits for the
// shard's usage to fall below BufferedBytesMax. After that, the connections that hold the most
// memory are closed.
const memoryWaitTimeout = 10 * time.Second

// errMemoryEvicted closes a connection whose memory is needed by waiting connections.
var errMemoryEvicted = errors.New("connection closed to free request memory for other connections")

// overLimit reports whether the shard's buffers have reached the connection's BufferedBytesMax.
func (c *conn) overLimit() bool {
	return c.options.BufferedBytesMax > 0 && c.shard.bufferedBytes >= c.options.BufferedBytesMax
}

// admits reports whether a connection may be read. Once the shard has reached BufferedBytesMax, a
// read is allowed only if it needs no new memory or fits in the reserve for small frames.
//
// There is one exception, which avoids a deadlock. If most of the memory holds partial frames,
// which cannot be released until they are complete, one connection (s.exempt) may exceed the limit
// to finish its frame. If that does not help either, onMemoryTimeout closes connections.
func (s *Shard) admits(c *conn) bool {
	if !c.overLimit() || c.readsInPlace() || c.takeReserve() {
		return true
	}
	if !env.AdmissionLimit(c.options.BufferedBytesMax).AdmitsOversized(s.deliveredBytes) {
		return false
	}
	if s.exempt == nil {
		s.exempt = c
	}
	return s.exempt == c
}

// readsInPlace reports whether the next read needs no new memory: it reads a frame's length, or
// the rest of a frame whose full size is already counted.
func (c *conn) readsInPlace() bool {
	if c.body.bytes == nil {
		return c.encryption == nil // with TLS, even reading the length buffers a whole record
	}
	return c.charged >= int64(c.size)
}

// takeReserve allocates the current frame from the reserve, the extra memory above BufferedBytesMax
// that is kept for small frames (see env.AdmissionLimit). It reports whether the frame fits.
func (c *conn) takeReserve() bool {
	if c.delivered > 0 {
		return false
	}
	sizeMax := env.AdmissionLimit(c.options.BufferedBytesMax).ReserveFrameBytes(c.shard.bufferedBytes)
	if c.body.bytes == nil {
		// With TLS the frame's size is unknown before a read, so estimate it as the previous frame's
		// size.
		return int64(min(cmp.Or(c.latest, scratchBytes), scratchBytes)) <= sizeMax
	}
	return int64(c.size) <= sizeMax && c.resizeBody(c.size)
}

// endExemption ends c's permission to read over the memory limit (see admits), if c has it, so that
// another connection can get it.
func (s *Shard) endExemption(c *conn) {
	if s.exempt == c {
		s.exempt = nil
	}
}

// resumeWaiting resumes the connections that can now get memory, oldest first.
func (s *Shard) resumeWaiting() {
	waiting := s.waitingForMemory[:0]
	for i, c := range s.waitingForMemory {
		s.waitingForMemory[i] = nil
		if c.state == connOpen && !s.admits(c) {
			waiting = append(waiting, c)
			continue
		}
		s.queueAdvanced = s.queueAdvanced || i == 0
		c.waitsForMemory = false
		if c.state != connOpen {
			s.endExemption(c)
			continue
		}
		c.maybeResume()
		if !c.resuming {
			s.endExemption(c)
		}
	}
	s.waitingForMemory = waiting
}

// waitForMemory adds the connection to the queue of throttled connections.
func (c *conn) waitForMemory() {
	if c.waitsForMemory {
		return
	}
	s := c.shard
	c.waitsForMemory = true
	s.waitingForMemory = append(s.waitingForMemory, c)
	if !s.memoryTimerSet {
		s.startMemoryTimer()
	}
}

// startMemoryTimer schedules a check of whether the queue has advanced within memoryWaitTimeout.
func (s *Shard) startMemoryTimer() {
	s.memoryTimerSet = true
	s.queueAdvanced = false
	s.memoryTimer.Set(s.loop.Now().Plus(memoryWaitTimeout))
}

// onMemoryTimeout runs when memoryTimer fires. If the queue of throttled connections has not
// advanced, it closes the connections that hold the most memory. Without this, long-polling or
// incomplete requests could lock out all other clients.
//
// It closes enough connections to bring usage down to half of the limit. The loop adds up the
// memory that they hold instead of rereading bufferedBytes, because delivered frames are released
// only later, after ConnHandler.Closed.
func (s *Shard) onMemoryTimeout() {
	s.memoryTimerSet = false
	if len(s.waitingForMemory) == 0 || s.closing {
		return
	}
	if !s.queueAdvanced {
		limit := s.waitingForMemory[0].options.BufferedBytesMax
		excess := s.bufferedBytes - limit/2
		holders := slices.Clone(s.conns)
		slices.SortFunc(holders,
			func(a, b *conn) int { return cmp.Compare(b.heldBytes(), a.heldBytes()) })
		for _, c := range holders {
			if excess <= 0 {
				break
			}
			excess -= c.heldBytes()
			c.end(errMemoryEvicted)
		}
	}
	s.startMemoryTimer()
}

// heldBytes returns the connection's share of shard.bufferedBytes.
func (c *conn) heldBytes() int64 { return c.charged + int64(c.stashTo) + c.delivered }
