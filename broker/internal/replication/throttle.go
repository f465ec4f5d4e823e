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

// Copying a partition to a node that has nothing of it yet may take all that disks and links have.
// Whoever moves partitions can bound it: by a rate for each broker, and a list of replicas in each
// topic that it holds for. Replicas in sync are never held back. Source: KIP-73.

// throttle lets through a number of bytes each second, on average. What a moment did not use is
// there for the next ones, up to a second's worth. The zero value lets nothing through.
type throttle struct {
	perSecond, tokens int64
	at                kafka.Instant
}

// unbounded is a rate that nothing reaches. Less than that, times a second, is a number.
const unbounded = 1 << 33

// set changes the rate.
func (t *throttle) set(perSecond int64) {
	if perSecond != t.perSecond {
		t.perSecond, t.tokens = perSecond, min(t.tokens, perSecond)
	}
}

// allows reports whether more may pass. What passes then may be more than there was to spare: it is
// missing afterwards.
func (t *throttle) allows(now kafka.Instant) bool {
	if t.perSecond >= unbounded {
		return true
	}
	if more := t.perSecond * int64(min(now.Since(t.at), time.Second)) / int64(time.Second); more > 0 {
		t.tokens, t.at = min(t.tokens+more, t.perSecond), now
	}
	return t.tokens > 0
}

// consume takes in how much has passed.
func (t *throttle) consume(bytes int64) { t.tokens -= bytes }

// SetThrottles takes in the rates that hold by now. Each shard has an equal part of them.
func (s *Manager) SetThrottles(now *image.Image) {
	layers, shards := s.View(now).Layers(), int64(s.World.Shards.Count())
	s.followerThrottle.set(layers.DynamicNumber(config.FollowerThrottledRate) / shards)
	s.leaderThrottle.set(layers.DynamicNumber(config.LeaderThrottledRate) / shards)
}

// isFollowerThrottled reports whether what this broker copies of a partition counts for its rate.
func (h *partition) isFollowerThrottled() bool {
	self := h.manager.Node.NodeID
	return !slices.Contains(h.ISR(), self) && h.Throttled.Follower.Has(h.Partition.Partition, self)
}

// mustDelayFetch reports whether this broker's replica has to wait before it copies more.
func (h *partition) mustDelayFetch() bool {
	if h.isPaused() {
		return true
	}
	return h.isFollowerThrottled() && !h.manager.followerThrottle.allows(h.manager.World.Loop.Now()) ||
		h.skipsFetch()
}

// recordReceived takes in how much was copied.
func (h *partition) recordReceived(bytes int64) {
	if c := h.manager.Counters; c != nil {
		c.Traffic[stats.ReplicationBytesIn] += bytes
	}
	if h.isFollowerThrottled() {
		h.manager.followerThrottle.consume(bytes)
	}
}

// IsThrottled reports whether a follower has to wait before it gets more of this leader.
func (s *Manager) IsThrottled(h *partitions.Hosted, follower kafka.BrokerID) bool {
	return isLeaderThrottled(h, follower) && !s.leaderThrottle.allows(s.World.Loop.Now())
}

// RecordSent takes in how much a follower gets.
func (s *Manager) RecordSent(h *partitions.Hosted, follower kafka.BrokerID, bytes int64) {
	h.SentTo(follower, bytes)
	if bytes > 0 && isLeaderThrottled(h, follower) {
		s.leaderThrottle.consume(bytes)
	}
}

// isLeaderThrottled reports whether what a follower gets counts for the leader's rate.
func isLeaderThrottled(h *partitions.Hosted, follower kafka.BrokerID) bool {
	return follower != kafka.NoBroker && !slices.Contains(h.ISR(), follower) &&
		h.Throttled.Leader.Has(h.Partition.Partition, follower)
}
