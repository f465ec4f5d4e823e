package netio

import (
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
)

// errNoMemory closes a connection whose buffers cannot be allocated.
var errNoMemory = errors.New("allocate connection buffer: out of memory")

// connState is the lifecycle state of a connection.
//
//	connOpen --EOF from the peer--> connEnding --flushed--> connEnded
//	connOpen --Close, error, CloseAfterSend completed-----> connEnded
type connState uint8

const (
	connOpen connState = iota
	// connEnding means that the peer has sent EOF. The responses queued in this turn are still sent.
	connEnding
	// connEnded means that the socket is closed. ConnHandler.Closed has been called or is pending.
	connEnded
)

// conn is a connection of a shard. It holds buffers only while bytes are in flight.
type conn struct {
	shard   *Shard
	handler env.ConnHandler
	options *env.Options
	// listener accepted the connection. It is nil for a dialled connection.
	listener *listener
	local    env.Address
	remote   netip.AddrPort
	attached any
	fd       socket
	token    token
	// watched are the events currently requested from the poller.
	watched uint32
	state   connState
	// cause is the error for ConnHandler.Closed.
	cause error
	// closeAfterSend is set by CloseAfterSend. From then on, no more frames are delivered and no more
	// data is queued for sending.
	closeAfterSend bool
	// priority is set for a connection between nodes; see rotation.
	priority bool
	// index is the connection's position in shard.conns.
	index int
	// encryption is nil without TLS.
	encryption *encryption

	receiving
	sending
}

// open starts serving a connected socket.
func (s *Shard) open(c *conn) error {
	configureSocket(c.fd)
	c.watched = eventRead | eventPeerClosed
	t, err := s.poller.add(c.fd, c.watched, c)
	if err != nil {
		return err
	}
	c.token = t
	c.priority = c.listener == nil
	c.index = len(s.conns)
	s.conns = append(s.conns, c)
	if c.encryption != nil {
		c.encryption.begin()
	}
	return nil
}

// ready handles the socket's events.
func (c *conn) ready(events uint32) {
	if events&eventWrite != 0 && c.blocked {
		c.blocked = false
		c.markDirty()
	}
	if events&(eventRead|eventPeerClosed|eventFailed) != 0 {
		c.events |= events
		c.markInput()
	}
}

// watch updates the events requested from the poller.
func (c *conn) watch(reading bool) {
	var events uint32
	if reading {
		events |= eventRead | eventPeerClosed
	}
	if c.blocked {
		events |= eventWrite
	}
	if events != c.watched && c.state != connEnded {
		c.watched = events
		c.shard.poller.change(c.token, c.fd, events)
	}
}

// isReading reports whether read events are requested.
func (c *conn) isReading() bool { return c.watched&eventRead != 0 }

// Close closes the connection immediately. ConnHandler.Closed is called at the end of the turn.
func (c *conn) Close() { c.end(env.ErrClosed) }

// CloseAfterSend closes the connection after all queued data has been sent.
func (c *conn) CloseAfterSend() {
	c.closeAfterSend = true
	c.markDirty()
}

// end closes the socket, frees the buffers and schedules ConnHandler.Closed. Later calls do
// nothing.
func (c *conn) end(cause error) {
	if c.state == connEnded {
		return
	}
	s := c.shard
	linger := c.closeAfterSend && c.unsent == 0 && c.state == connOpen && cause == env.ErrClosed
	c.state, c.cause = connEnded, cause
	s.poller.unregister(c.token)
	if c.encryption != nil {
		c.encryption.end()
	}
	if linger {
		s.linger(c.fd)
	} else {
		closeSocket(c.fd)
	}
	c.dropReceiving()
	c.dropSending()
	s.ended = append(s.ended, c)
}

// notifyClosed removes the connection from its shard and calls ConnHandler.Closed.
func (c *conn) notifyClosed() {
	s := c.shard
	moved := s.conns[len(s.conns)-1]
	assert.That(s.conns[c.index] == c, "a connection's index matches its position in the shard")
	s.conns[c.index], moved.index = moved, c.index
	s.conns[len(s.conns)-1] = nil
	s.conns = s.conns[:len(s.conns)-1]
	if c.listener != nil {
		c.listener.uncount(c.remote)
	}
	c.handler.Closed(c, c.cause)
}

// InTransit implements env.Conn.
func (c *conn) InTransit() (sending, receiving int64) {
	if c.state == connEnded {
		return 0, 0
	}
	return c.unsent + int64(unacknowledged(c.fd)), int64(c.received)
}

// ServerName implements env.TLSConn.
func (c *conn) ServerName() string {
	if c.encryption == nil {
		return ""
	}
	return c.encryption.tls.ConnectionState().ServerName
}

// Local returns the local address, which is never a wildcard.
func (c *conn) Local() env.Address { return c.local }

// Remote returns the peer's address.
func (c *conn) Remote() env.Address { return env.Address(c.remote.String()) }

// Attach stores the owner's state for the connection.
func (c *conn) Attach(state any) { c.attached = state }

// Attached returns the value given to Attach.
func (c *conn) Attached() any { return c.attached }

// causeOf translates a socket error to an error of package env.
func causeOf(errno unix.Errno) error {
	switch errno {
	case unix.ECONNRESET, unix.EPIPE, 0: // 0: closed for an unknown reason
		return env.ErrReset
	case unix.ETIMEDOUT:
		return env.ErrTimedOut
	case unix.ECONNREFUSED:
		return env.ErrRefused
	}
	return fmt.Errorf("%w: %w", env.ErrReset, errno)
}
