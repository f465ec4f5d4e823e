package netio

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// stuckSpan is how long connections wait for room under BufferedBytesMax while
// not one frame is released. Then those that hold the most are ended.
const stuckSpan = 10 * time.Second

// errHeldRoom ends a connection that holds much while others wait for room.
var errHeldRoom = errors.New("connection closed to free request memory for other connections")

// admits reports whether a connection may be read although frames wait to be
// released. Over the limit nobody is, but for one case: when what fills it are
// frames in part, of which none will ever be released, one connection goes on.
// If nothing comes of it, makeRoom makes room.
func (s *Shard) admits(c *conn) bool {
	limit := c.options.BufferedBytesMax
	if limit == 0 || s.bufferedBytes < limit {
		return true
	}
	if s.deliveredBytes > 0 {
		return false
	}
	if s.exempt == nil {
		s.exempt = c
	}
	return s.exempt == c
}

// endExemption lets another connection go on over the limit.
func (s *Shard) endExemption(c *conn) {
	if s.exempt == c {
		s.exempt = nil
	}
}

// resumeWaiting resumes connections that waited for room, oldest first.
func (s *Shard) resumeWaiting() {
	for len(s.waitingForRoom) > 0 && s.admits(s.waitingForRoom[0]) {
		c := s.waitingForRoom[0]
		s.waitingForRoom[0] = nil
		s.waitingForRoom = s.waitingForRoom[1:]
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

// watchRoom looks after stuckSpan whether any frame was released meanwhile.
func (s *Shard) watchRoom() {
	s.watchingRoom = true
	s.releasesSeen = s.releases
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
	if s.releases == s.releasesSeen {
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
