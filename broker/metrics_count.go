package broker

import (
	"odradek/broker/stats"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/wire"
)

// counters are what a shard counts for its metrics. Without metrics.listener it has none.
type counters struct {
	requests stats.Requests
	// traffic is that of all topics; each topic's own is in its route. lastTopic caches a lookup.
	traffic   stats.Traffic
	lastTopic *topicRoute
	changes   stats.Changes
	// opened counts connections, by listener.
	opened map[string]int64
}

// countedRequest is what a slot keeps in order to count its request when that is answered.
type countedRequest struct {
	api     *stats.API
	arrived kafka.Instant
	// precise: the clock is read for it. The most frequent requests go by the instant of the turn.
	precise bool
}

// beginCounting has the next ticket of the connection counted as a request of an API.
func (s *session) beginCounting(key int16) {
	s.counting = countedRequest{api: s.shard.counters.requests.Of(key), arrived: s.lastActive,
		precise: key != wire.KeyProduce && key != wire.KeyFetch && key != wire.KeyOffsetCommit}
	if key == wire.KeyFetch && s.peers {
		s.counting.api = &s.shard.counters.requests.Follower
	}
}

// countAnswered counts the oldest request of the connection.
func (s *session) countAnswered() {
	r := &s.slots[s.first&uint64(len(s.slots)-1)].counted
	if r.api == nil {
		return
	}
	now := s.shard.world.Loop.Now()
	if r.precise {
		now = s.shard.world.Precise()
	}
	r.api.Latency.Observe(now.Since(r.arrived))
}

// countTraffic counts for all topics, and for one if it exists.
func (s *Shard) countTraffic(topic kafka.TopicID, flow stats.Flow, amount int64) {
	s.counters.traffic[flow] += amount
	if route := s.routes.findID(&s.counters.lastTopic, topic); route != nil {
		route.traffic[flow] += amount
	}
}

// countAppended counts a batch that a producer has appended.
func (s *Shard) countAppended(topic kafka.TopicID, b batch.Batch, at log.Appended) {
	if s.counters != nil {
		s.countTraffic(topic, stats.BytesIn, int64(len(b)))
		s.countTraffic(topic, stats.MessagesIn, int64(at.LastOffset-at.BaseOffset)+1)
	}
}

// count counts the outcome of each partition of a Produce.
func (p *produce) count(response *wire.ProduceResponse) {
	s := p.shard
	for i := range response.Partitions {
		topic := p.entries[i].id.Topic
		s.countTraffic(topic, stats.Produces, 1)
		if code := response.Partitions[i].Error; code != kafka.None {
			s.countTraffic(topic, stats.FailedProduces, 1)
			s.counters.requests.Of(wire.KeyProduce).CountError(code)
		}
	}
}

// count counts the outcome of each partition of a Fetch that is about to be answered.
func (f *fetch) count() {
	if f.ticket.session.closed {
		return
	}
	s, follower := f.shard, f.request.ReplicaID >= 0
	api := s.counters.requests.Of(wire.KeyFetch)
	if api.CountError(f.response.Error); follower {
		f.ticket.slot().counted.api = &s.counters.requests.Follower
	}
	for i := range f.entries {
		e := &f.entries[i]
		s.countTraffic(e.id.Topic, stats.Fetches, 1)
		switch {
		case e.outcome.code != kafka.None:
			s.countTraffic(e.id.Topic, stats.FailedFetches, 1)
			api.CountError(e.outcome.code)
		case follower:
			s.counters.traffic[stats.ReplicationBytesOut] += e.outcome.bytes()
		default:
			s.countTraffic(e.id.Topic, stats.BytesOut, e.outcome.bytes())
		}
	}
}
