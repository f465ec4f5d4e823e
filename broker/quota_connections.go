package broker

import (
	"math"
	"time"

	"odradek/core/metadata/config"
	"odradek/core/quota"
)

// acceptDelayMax is the longest that a new connection waits for max.connection.creation.rate. One
// that would wait longer is refused: its client gives up by then.
const acceptDelayMax = 10 * time.Second

// setAcceptRates takes in max.connection.creation.rate (KIP-612).
func (s *Shard) setAcceptRates(layers config.Layers) {
	s.quotas.accepts = map[string][]*quota.Limit{}
	for _, l := range s.node.Listeners {
		add := func(subject, setting string) {
			if rate, set := layers.Integer(setting); set && rate < math.MaxInt32 {
				// With a rate of 0 Kafka still accepts a connection each second.
				s.quotas.accepts[l.Name] = append(s.quotas.accepts[l.Name], &quota.Limit{
					Key:  quota.Key{Kind: quota.Accepts, Subject: subject},
					Rate: quota.Rate(max(rate, 1)) * quota.One})
			}
		}
		add(l.Name, config.ListenerSetting(l.Name, config.MaxConnectionCreationRate))
		if c := s.node.Cluster; c == nil || c.Brokers != l.Name || len(s.node.Listeners) == 1 {
			add("", config.MaxConnectionCreationRate)
		}
	}
}

// limitConnectionRate counts a new connection. Over the rate of its address it is refused; over
// that of the node or listener it waits. A refused connection is not counted.
func (s *session) limitConnectionRate() {
	if s.peers {
		return
	}
	shard, now := s.shard, s.shard.world.Loop.Now()
	accepts := shard.quotas.accepts[s.caller.Listener]
	for _, limit := range accepts {
		if b := shard.bucketOf(limit); b.Debt(now) > acceptDelayMax {
			s.refuseConnection(b)
			return
		}
	}
	if limit := shard.quotas.rules.Find(quota.Connections, s.caller.Host, ""); limit != nil {
		b := shard.bucketOf(limit)
		if b.Debt(now) >= throttleMin {
			s.refuseConnection(b)
			return
		}
		shard.chargeQuota(b, 1)
	}
	for _, limit := range accepts {
		s.charge(shard.bucketOf(limit), 1)
	}
}

// refuseConnection closes the connection unread, after a pause that keeps its client from trying
// again at once.
func (s *session) refuseConnection(b *quota.Bucket) {
	s.quotaState().refused = true
	s.mute(b, min(b.Debt(s.shard.world.Loop.Now()), s.shard.quotas.window.Sample()))
}
