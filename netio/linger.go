package netio

import (
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/task"
)

// Limits of lingering sockets.
const (
	// lingersMax bounds the lingering sockets of a shard. Further sockets are closed immediately.
	lingersMax = 256
	// lingerTimeout is how long the peer has to read the last response.
	lingerTimeout = 2 * time.Second
)

// linger is a socket that is kept open briefly after its last response has been passed to the
// kernel. Closing a socket with unread requests would send a TCP reset, which may overtake the
// response. Instead, the shard shuts down the write side, discards further input, and closes the
// socket when the peer closes its end.
type linger struct {
	shard *Shard
	fd    socket
	token token
	timer *task.Timer
}

// lingerLimit returns the shard's limit on lingering sockets. They hold descriptors but no longer
// count as connections, so the node's total is capped at about an eighth of its connection limit.
func (s *Shard) lingerLimit() int {
	if nodeMax := s.node.listeners.nodeMax; nodeMax > 0 {
		return min(lingersMax, nodeMax/8/len(s.node.shards)+1)
	}
	return lingersMax
}

func (s *Shard) linger(fd socket) {
	if s.lingers >= s.lingerLimit() || s.closing {
		closeSocket(fd)
		return
	}
	l := &linger{shard: s, fd: fd}
	s.poller.detach(fd)
	t, err := s.poller.add(fd, eventRead|eventPeerClosed, l)
	if err != nil || shutdownWrite(fd) != nil {
		if err == nil {
			s.poller.unregister(t)
		}
		closeSocket(fd)
		return
	}
	l.token = t
	s.lingers++
	l.timer = s.loop.NewTimer(l.close)
	l.timer.Set(s.loop.Now().Plus(lingerTimeout))
}

func (l *linger) ready(uint32) {
	n, errno := rawDrop(l.fd, l.shard.scratch)
	if n > 0 && errno == 0 || errno == unix.EAGAIN || errno == unix.EINTR {
		return
	}
	l.timer.Stop()
	l.close()
}

func (l *linger) close() {
	l.shard.lingers--
	l.shard.poller.unregister(l.token)
	closeSocket(l.fd)
}
