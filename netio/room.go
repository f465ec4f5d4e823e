package netio

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"odradek/internal/base/admission"
)

// stuckSpan is how long the first connection in the queue waits for memory under BufferedBytesMax.
// Then the connections that hold the most are closed.
const stuckSpan = 10 * time.Second

// errHeldRoom ends a connection that holds much while others wait for room.
var errHeldRoom = errors.New("connection closed to free request memory for other connections")

// overLimit reports whether the shard's buffers have reached the connection's BufferedBytesMax.
func (c *conn) overLimit() bool {
	return c.options.BufferedBytesMax > 0 && c.shard.bufferedBytes >= c.options.BufferedBytesMax
}

// admits reports whether a connection may be read. Over the limit, the read must need no new memory
// or fit in the reserve. If the buffers are mostly partial frames, which are never released, one
// connection is exempt. If that does not help either, makeRoom closes connections.
func (s *Shard) admits(c *conn) bool {
	if !c.overLimit() || c.readsInPlace() || c.takeReserve() {
		return true
	}
	if !admission.Limit(c.options.BufferedBytesMax).AdmitsOversized(s.deliveredBytes) {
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
		return c.encryption == nil // TLS reads whole records
	}
	return c.charged >= int64(c.size)
}

// takeReserve allocates the current frame from the reserve if it fits; see package admission.
func (c *conn) takeReserve() bool {
	if c.delivered > 0 {
		return false
	}
	most := admission.Limit(c.options.BufferedBytesMax).ReserveFrameBytes(c.shard.bufferedBytes)
	if c.body.bytes == nil {
		// With TLS the size is unknown before a read, so the previous frame is the estimate.
		return int64(min(cmp.Or(c.latest, scratchBytes), scratchBytes)) <= most
	}
	return int64(c.size) <= most && c.swapBody(c.size)
}

// endExemption lets another connection go on over the limit.
func (s *Shard) endExemption(c *conn) {
	if s.exempt == c {
		s.exempt = nil
	}
}

// resumeWaiting resumes connections that waited for room, oldest first.
func (s *Shard) resumeWaiting() {
	waiting := s.waitingForRoom[:0]
	for i, c := range s.waitingForRoom {
		s.waitingForRoom[i] = nil
		if c.state == connOpen && !s.admits(c) {
			waiting = append(waiting, c)
			continue
		}
		s.queueAdvanced = s.queueAdvanced || i == 0
		c.waitsForRoom = false
		if c.state != connOpen {
			s.endExemption(c)
			continue
		}
		c.reconsider()
		if !c.resuming {
			s.endExemption(c)
		}
	}
	s.waitingForRoom = waiting
}

// waitForRoom has a connection wait for room.
func (c *conn) waitForRoom() {
	if c.waitsForRoom {
		return
	}
	s := c.shard
	c.waitsForRoom = true
	s.waitingForRoom = append(s.waitingForRoom, c)
	if !s.watchingRoom {
		s.watchRoom()
	}
}

// watchRoom checks after stuckSpan whether the queue has advanced.
func (s *Shard) watchRoom() {
	s.watchingRoom = true
	s.queueAdvanced = false
	s.roomTimer.Set(s.loop.Now().Plus(stuckSpan))
}

// makeRoom ends the connections that hold the most, until there is room again:
// requests that wait for a far-off moment, or that never come to their end, must
// not keep everybody else out. What is delivered comes back once the door has heard
// of the end.
func (s *Shard) makeRoom() {
	s.watchingRoom = false
	if len(s.waitingForRoom) == 0 || s.closing {
		return
	}
	if !s.queueAdvanced {
		limit := s.waitingForRoom[0].options.BufferedBytesMax
		excess := s.bufferedBytes - limit/2
		holders := slices.Clone(s.conns)
		slices.SortFunc(holders, func(a, b *conn) int { return cmp.Compare(b.holds(), a.holds()) })
		for _, c := range holders {
			if excess <= 0 {
				break
			}
			excess -= c.holds()
			c.end(errHeldRoom)
		}
	}
	s.watchRoom()
}

// holds is what a connection counts for in shard.bufferedBytes.
func (c *conn) holds() int64 { return c.charged + int64(c.stashTo) + c.delivered }
