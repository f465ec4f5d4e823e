package replication

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/stats"
	"odradek/replica/partitions"
)

// Replicating a partition to a new broker can saturate disks and links. An operator limits it with
// a rate per broker and a list of throttled replicas per topic. ISR members are never throttled.
// Source: KIP-73.

// throttle is a token bucket in bytes per second, with a burst of one second. The zero value allows
// nothing.
type throttle struct {
	perSecond, tokens int64
	at                kafka.Instant
}

// unbounded is the rate, in bytes per second, at or above which throttling is off. Lower rates can
// be multiplied by time.Second without overflowing an int64.
const unbounded = 1 << 33

// set changes the rate.
func (th *throttle) set(perSecond int64) {
	if perSecond != th.perSecond {
		th.perSecond, th.tokens = perSecond, min(th.tokens, perSecond)
	}
}

// allows refills the bucket and reports whether it has tokens. The next transfer may overdraw it.
func (th *throttle) allows(now kafka.Instant) bool {
	if th.perSecond >= unbounded {
		return true
	}
	if more := th.perSecond * int64(min(now.Since(th.at), time.Second)) /
		int64(time.Second); more > 0 {
		th.tokens, th.at = min(th.tokens+more, th.perSecond), now
	}
	return th.tokens > 0
}

// consume deducts transferred bytes.
func (th *throttle) consume(bytes int64) { th.tokens -= bytes }

// SetThrottles applies the rates in an image. Each shard gets an equal share.
func (m *Manager) SetThrottles(img *image.Image) {
	layers, shards := controller.ViewOf(m.Context).At(img).Layers(), int64(m.World.Shards.Count())
	m.followerThrottle.set(layers.DynamicNumber(config.FollowerThrottledRate) / shards)
	m.leaderThrottle.set(layers.DynamicNumber(config.LeaderThrottledRate) / shards)
}

// isFollowerThrottled reports whether the follower throttle applies to this replica.
func (p *partition) isFollowerThrottled() bool {
	self := p.manager.Node.NodeID
	return !slices.Contains(p.ISR(), self) && p.Throttled.Follower.Has(p.Partition.Partition, self)
}

// isThrottledByLeader reports whether the leader's throttle applies to this replica.
func (p *partition) isThrottledByLeader() bool {
	listed, id, self := p.Throttled.Leader, p.Partition.Partition, p.manager.Node.NodeID
	return !slices.Contains(p.ISR(), self) && (listed.Has(id, p.Leader()) || listed.Has(id, self))
}

// mustDelayFetch reports whether to omit the partition from the next fetch.
func (p *partition) mustDelayFetch() bool {
	if p.isPaused() {
		return true
	}
	return p.isFollowerThrottled() && !p.manager.followerThrottle.allows(p.manager.World.Loop.Now()) ||
		p.skipsFetch()
}

// recordReceived counts fetched bytes for metrics and the follower throttle.
func (p *partition) recordReceived(bytes int64) {
	if c := p.manager.Counters; c != nil {
		c.Traffic[stats.ReplicationBytesIn] += bytes
	}
	if p.isFollowerThrottled() {
		p.manager.followerThrottle.consume(bytes)
	}
}

// IsThrottled reports whether the leader currently withholds records from a follower.
func (m *Manager) IsThrottled(h *partitions.Hosted, follower kafka.BrokerID) bool {
	if m.Allowance(h, follower) == 0 {
		return true
	}
	return m.isLeaderThrottled(h, follower) && !m.leaderThrottle.allows(m.World.Loop.Now())
}

// RecordSent counts the bytes sent to a follower.
func (m *Manager) RecordSent(h *partitions.Hosted, follower kafka.BrokerID, bytes int64) {
	h.SentTo(follower, bytes)
	if th := m.moveThrottleOf(h, follower); th != nil {
		th.consume(bytes)
	}
	if bytes > 0 && m.isLeaderThrottled(h, follower) {
		m.leaderThrottle.consume(bytes)
	}
}

// isLeaderThrottled reports whether the leader throttle applies to a follower. If
// leader.replication.throttled.replicas lists the leader, as Kafka's tools arrange, every follower
// outside the ISR is throttled. If it lists a follower, only that follower is.
func (m *Manager) isLeaderThrottled(h *partitions.Hosted, follower kafka.BrokerID) bool {
	listed, p := h.Throttled.Leader, h.Partition.Partition
	return follower != kafka.NoBroker && !slices.Contains(h.ISR(), follower) &&
		(listed.Has(p, m.Node.NodeID) || listed.Has(p, follower))
}
