package netio

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// While response memory is full, a client whose socket has accepted nothing for unreadTimeout may
// be disconnected. The shard checks at unreadCheckInterval.
const (
	unreadTimeout       = 5 * time.Second
	unreadCheckInterval = time.Second
)

var errUnread = errors.New("connection closed to free the memory of its unread responses")

// unread is the memory in the send queues of all of a shard's connections.
type unread struct {
	// bytesMax is zero without a limit.
	bytes, bytesMax int64
	// shared counts the pieces that refer to each slice from SendShared, which bytes includes once.
	shared map[sharedKey]int
	// check calls closeStalledReaders. checking is set while it is pending.
	check    *task.Timer
	checking bool
	closed   func(env.Conn)
}

type sharedKey struct {
	first  *byte
	length int
}

func (u *unread) full() bool { return u.bytesMax > 0 && u.bytes > u.bytesMax }

// LimitResponses limits the memory of unsent responses. Above the limit, a connection that has some
// delivers no requests, and clients that do not read are disconnected and passed to closed.
func (s *Shard) LimitResponses(bytes int64, closed func(env.Conn)) {
	s.unread.bytesMax = bytes
	s.unread.closed = closed
}

// ResponseBytes returns the memory that unsent responses occupy.
func (s *Shard) ResponseBytes() int64 { return s.unread.bytes }

// SendShared is like Send, but does not copy the bytes, which must never change.
func (c *conn) SendShared(bytes []byte) {
	if c.state == connEnded || c.closeAfterSend || len(bytes) == 0 {
		return
	}
	u, key := &c.shard.unread, sharedKey{&bytes[0], len(bytes)}
	if u.shared[key] == 0 {
		u.bytes += int64(len(bytes))
	}
	u.shared[key]++
	p := c.shard.allocPiece()
	*p = piece{buffer: buffer{bytes: bytes}, to: len(bytes), shared: true}
	c.unsent += int64(len(bytes))
	c.copied += int64(len(bytes))
	c.push(p)
	c.markDirty()
}

func (u *unread) releaseShared(bytes []byte) {
	key := sharedKey{&bytes[0], len(bytes)}
	u.shared[key]--
	if u.shared[key] == 0 {
		delete(u.shared, key)
		u.bytes -= int64(len(bytes))
	}
}

// hasResponseCapacity reports whether the connection's unsent responses allow another request.
func (c *conn) hasResponseCapacity() bool {
	switch {
	case c.copied <= limitedCopiedBytesMax || c.listener == nil:
		return true
	case c.limited || c.copied > copiedBytesMax:
		return false
	}
	return c.priority || !c.shard.unread.full()
}

// responseBytes returns the unsent bytes that are in memory.
func (c *conn) responseBytes() int64 {
	if c.encryption != nil {
		return c.copied + c.encryption.outPlain
	}
	return c.copied
}

// watchUnread schedules closeStalledReaders if response memory is full.
func (s *Shard) watchUnread() {
	if u := &s.unread; u.full() && !u.checking {
		u.checking = true
		u.check.Set(s.loop.Now().Plus(unreadCheckInterval))
	}
}

// closeStalledReaders closes clients that do not read, largest queue first, until half of the
// response memory is free.
func (s *Shard) closeStalledReaders() {
	u := &s.unread
	u.checking = false
	if !u.full() {
		return
	}
	var stalled []*conn
	for _, c := range s.conns {
		timedOut := c.blocked && s.loop.Now().Since(c.blockedAt) >= unreadTimeout
		if timedOut && c.responseBytes() > 0 && !c.priority {
			stalled = append(stalled, c)
		}
	}
	slices.SortFunc(stalled, func(a, b *conn) int {
		return cmp.Compare(b.responseBytes(), a.responseBytes())
	})
	for _, c := range stalled {
		if u.bytes <= u.bytesMax/2 {
			return
		}
		u.closed(c)
		c.end(errUnread)
	}
}
