package session

import (
	"time"

	"odradek/core/quota"
)

// acceptDelayMax is the longest delay for max.connection.creation.rate. A connection that would
// wait longer is rejected, because its client would time out.
const acceptDelayMax = 10 * time.Second

// limitConnectionRate counts a new connection against the connection rate quotas. A connection that
// exceeds its IP address's rate is rejected and not counted. One that exceeds the broker's or the
// listener's rate is delayed. It runs after the TLS handshake, so it does not limit handshakes.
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

// rejectConnection closes the connection without reading it, after a delay that slows down
// reconnects.
func (s *Session) rejectConnection(b *quota.Bucket) {
	s.quotaState().rejected = true
	s.mute(b, min(b.Debt(s.server.World.Loop.Now()), s.server.quotas.Window.Sample()))
}
