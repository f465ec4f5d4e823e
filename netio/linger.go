package netio

import (
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/task"
)

// Limits of lingering sockets.
const (
	// lingersMax bounds how many sockets of a shard linger; more are closed.
	lingersMax = 256
	// lingerSpan is how long the peer has to read its last answer.
	lingerSpan = 2 * time.Second
)

// linger is a socket whose last answer was handed to the kernel. Closing it
// while unread requests are in it would send a reset, which may overtake the
// answer; so it says that no more comes, drops what the peer still sends, and
// closes when the peer does.
type linger struct {
	shard *Shard
	fd    socket
	token token
	timer *task.Timer
}

// lingerLimit lets sockets that no longer count as connections add an eighth to the node's limit.
func (s *Shard) lingerLimit() int {
	if most := s.node.listeners.nodeMax; most > 0 {
		return min(lingersMax, most/8/len(s.node.shards)+1)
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
	l.timer.Set(s.loop.Now().Plus(lingerSpan))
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
