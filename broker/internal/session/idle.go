package session

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// sessionList is a shard's connections, oldest first.
type sessionList struct {
	first, last *Session
}

func (l *sessionList) add(s *Session) {
	s.previous, s.following = l.last, nil
	if l.last != nil {
		l.last.following = s
	} else {
		l.first = s
	}
	l.last = s
}

func (l *sessionList) remove(s *Session) {
	if s.previous != nil {
		s.previous.following = s.following
	} else {
		l.first = s.following
	}
	if s.following != nil {
		s.following.previous = s.previous
	} else {
		l.last = s.previous
	}
	s.previous, s.following = nil, nil
}

// DisconnectClients closes all connections except those to the controller listener.
func (s *Server) DisconnectClients() {
	for c := s.sessions.first; c != nil; c = c.following {
		if !c.ControllerListener {
			c.Conn.Close()
		}
	}
}

// closeIdleLoop enforces connections.max.idle.ms. It scans all connections periodically, so the
// request path needs no LRU list. A connection that awaits a response is not idle. A connection
// that is closing does time out, in case its client never reads the last responses.
func (s *Server) closeIdleLoop(t *task.Task) {
	limit := kafka.Milliseconds(s.Node.ConnectionsMaxIdleMs)
	for {
		t.Sleep(max(limit/4, time.Millisecond))
		var expired []*Session
		for c := s.sessions.first; c != nil; c = c.following {
			if c.isIdleFor(limit) {
				expired = append(expired, c)
			}
		}
		for _, c := range expired {
			if c.isIdleFor(limit) { // a request may have arrived during Pace
				c.Conn.Close()
			}
			t.Pace(closeWork)
		}
	}
}

// closeWork is the cost of closing a socket, in the units of task.Task.Pace.
const closeWork = 20

func (s *Session) isIdleFor(limit time.Duration) bool {
	return (s.idle() || s.Closed) && s.server.World.Loop.Now().Since(s.lastActive) > limit
}
