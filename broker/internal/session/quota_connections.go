package session

import (
	"time"

	"odradek/core/quota"
)

// acceptDelayMax is the longest that a new connection waits for max.connection.creation.rate. One
// that would wait longer is refused: its client gives up by then.
const acceptDelayMax = 10 * time.Second

// limitConnectionRate counts a new connection. Over the rate of its address it is refused; over
// that of the node or listener it waits. A refused connection is not counted.
func (s *Session) limitConnectionRate() {
	if s.ControllerListener {
		return
	}
	server, now := s.server, s.server.World.Loop.Now()
	accepts := server.quotas.Accepts[s.Caller.Listener]
	for _, limit := range accepts {
		if b := server.quotas.BucketOf(limit); b.Debt(now) > acceptDelayMax {
			s.rejectConnection(b)
			return
		}
	}
	if limit := server.quotas.Rules.Find(quota.Connections, s.Caller.Host, ""); limit != nil {
		b := server.quotas.BucketOf(limit)
		if b.Debt(now) >= ThrottleMin {
			s.rejectConnection(b)
			return
		}
		server.quotas.Charge(b, 1)
	}
	for _, limit := range accepts {
		s.Charge(server.quotas.BucketOf(limit), 1)
	}
}

// rejectConnection closes the connection unread, after a pause that keeps its client from trying
// again at once.
func (s *Session) rejectConnection(b *quota.Bucket) {
	s.quotaState().rejected = true
	s.mute(b, min(b.Debt(s.server.World.Loop.Now()), s.server.quotas.Window.Sample()))
}
