package replication

import (
	"slices"
	"time"

	"odradek/broker/internal/partitions"
	"odradek/broker/stats"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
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

// unbounded is the rate from which throttling is off. A lower rate times time.Second fits in an
// int64.
const unbounded = 1 << 33

// set changes the rate.
func (t *throttle) set(perSecond int64) {
	if perSecond != t.perSecond {
		t.perSecond, t.tokens = perSecond, min(t.tokens, perSecond)
	}
}

// allows refills the bucket and reports whether it has tokens. The next transfer may overdraw it.
func (t *throttle) allows(now kafka.Instant) bool {
	if t.perSecond >= unbounded {
		return true
	}
	if more := t.perSecond * int64(min(now.Since(t.at), time.Second)) / int64(time.Second); more > 0 {
		t.tokens, t.at = min(t.tokens+more, t.perSecond), now
	}
	return t.tokens > 0
}

// consume deducts transferred bytes.
func (t *throttle) consume(bytes int64) { t.tokens -= bytes }

// SetThrottles applies the rates in an image. Each shard gets an equal share.
func (s *Manager) SetThrottles(now *image.Image) {
	layers, shards := s.View(now).Layers(), int64(s.World.Shards.Count())
	s.followerThrottle.set(layers.DynamicNumber(config.FollowerThrottledRate) / shards)
	s.leaderThrottle.set(layers.DynamicNumber(config.LeaderThrottledRate) / shards)
}

// isFollowerThrottled reports whether the follower throttle applies to this replica.
func (h *partition) isFollowerThrottled() bool {
	self := h.manager.Node.NodeID
	return !slices.Contains(h.ISR(), self) && h.Throttled.Follower.Has(h.Partition.Partition, self)
}

// isThrottledByLeader reports whether the leader's throttle applies to this replica.
func (h *partition) isThrottledByLeader() bool {
	listed, p, self := h.Throttled.Leader, h.Partition.Partition, h.manager.Node.NodeID
	return !slices.Contains(h.ISR(), self) && (listed.Has(p, h.Leader()) || listed.Has(p, self))
}

// mustDelayFetch reports whether to omit the partition from the next fetch.
func (h *partition) mustDelayFetch() bool {
	if h.isPaused() {
		return true
	}
	return h.isFollowerThrottled() && !h.manager.followerThrottle.allows(h.manager.World.Loop.Now()) ||
		h.skipsFetch()
}

// recordReceived counts fetched bytes for metrics and the follower throttle.
func (h *partition) recordReceived(bytes int64) {
	if c := h.manager.Counters; c != nil {
		c.Traffic[stats.ReplicationBytesIn] += bytes
	}
	if h.isFollowerThrottled() {
		h.manager.followerThrottle.consume(bytes)
	}
}

// IsThrottled reports whether the leader throttle currently withholds records from a follower.
func (s *Manager) IsThrottled(h *partitions.Hosted, follower kafka.BrokerID) bool {
	return s.isLeaderThrottled(h, follower) && !s.leaderThrottle.allows(s.World.Loop.Now())
}

// RecordSent counts the bytes sent to a follower.
func (s *Manager) RecordSent(h *partitions.Hosted, follower kafka.BrokerID, bytes int64) {
	h.SentTo(follower, bytes)
	if bytes > 0 && s.isLeaderThrottled(h, follower) {
		s.leaderThrottle.consume(bytes)
	}
}

// isLeaderThrottled reports whether the leader throttle applies to a follower. Kafka's tools list
// the leader's replica; listing the follower's selects that follower alone.
func (s *Manager) isLeaderThrottled(h *partitions.Hosted, follower kafka.BrokerID) bool {
	listed, p := h.Throttled.Leader, h.Partition.Partition
	return follower != kafka.NoBroker && !slices.Contains(h.ISR(), follower) &&
		(listed.Has(p, s.Node.NodeID) || listed.Has(p, follower))
}
