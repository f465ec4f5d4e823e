package session

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/wire"
)

// countedRequest holds the data for recording a request's latency.
type countedRequest struct {
	api     *stats.API
	arrived kafka.Instant
	// precise is set if the end of the request is timed with a fresh clock reading. The most frequent
	// APIs use the event loop's cached time instead.
	precise bool
}

// beginCounting attributes the connection's next ticket to an API.
func (s *Session) beginCounting(key int16) {
	s.counting = countedRequest{api: s.server.Counters.Requests.Of(key), arrived: s.lastActive,
		precise: key != wire.KeyProduce && key != wire.KeyFetch && key != wire.KeyOffsetCommit}
	if key == wire.KeyFetch && s.ControllerListener {
		s.counting.api = &s.server.Counters.Requests.Follower
	}
}

// countCompleted counts the oldest request of the connection.
func (s *Session) countCompleted() {
	r := &s.slots[s.first&uint64(len(s.slots)-1)].counted
	if r.api == nil {
		return
	}
	now := s.server.World.Loop.Now()
	if r.precise {
		now = s.server.World.Precise()
	}
	r.api.Latency.Observe(now.Since(r.arrived))
}

// CountAsFollower counts the request as a follower fetch.
func (k Ticket) CountAsFollower() {
	k.slot().counted.api = &k.Session.server.Counters.Requests.Follower
}

// AddMetrics adds the connection and authentication metrics to a snapshot.
func (s *Server) AddMetrics(into *stats.Snapshot) {
	open, muted := map[string]int64{}, int64(0)
	for c := s.sessions.first; c != nil; c = c.following {
		open[c.Caller.Listener]++
		muted += stats.One(c.muted)
	}
	listeners := slices.Clone(s.Node.Listeners)
	if s.Node.Cluster != nil && s.Node.Cluster.Roles.Controller {
		listeners = append(listeners, s.Node.Cluster.Controllers)
	}
	const prefix = "kafka_server_socket_server_metrics_"
	for _, l := range listeners {
		into.Add(open[l.Name], prefix+"connection_count", "listener", l.Name)
		into.Add(s.Counters.Opened[l.Name], prefix+"connection_creation_total", "listener", l.Name)
	}
	into.Add(s.auth.counts.Succeeded, prefix+"successful_authentication_total")
	into.Add(s.auth.counts.Failed, prefix+"failed_authentication_total")
	into.Add(s.auth.counts.Renewed, prefix+"successful_reauthentication_total")
	into.Add(s.auth.counts.Expired, prefix+"expired_connections_killed_count")
	into.Add(muted, "odradek_throttled_connections")
	into.Add(int64(s.shedder.used.bytes), "odradek_connection_memory_bytes")
	into.Add(s.shedder.closed, "odradek_connections_shed_total")
	into.Add(s.access.Denied(), "odradek_authorization_denied_total")
	into.Add(s.responseBytes(), "odradek_unsent_response_bytes")
	s.addTurnMetrics(into)
}
