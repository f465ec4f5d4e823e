package harness

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/rpc"
)

// Tolerates reports whether a client of a cluster must tolerate an error. In a steady period (see
// steady_state.go), a client tolerates only the errors that its own stale metadata or a topic with
// too few replicas can cause. inspection.WatchResponses verifies that such an error really has one
// of those causes.
func (r *Run) Tolerates(code kafka.ErrorCode) bool {
	if r.Shape.Nodes < 2 || !rpc.IsTransientInCluster(code) {
		return false
	}
	switch code {
	case kafka.ErrUnknownTopicOrPartition, kafka.ErrUnknownTopicID, kafka.ErrNotLeaderOrFollower,
		kafka.ErrNotEnoughReplicas:
		return true
	}
	return !r.SteadyFor(LatencyMax)
}

// LostController reports whether a broker failed to get the active controller's response.
func (r *Run) LostController(response kmsg.Response) bool {
	return r.Shape.Nodes > 1 && rpc.HasCode(response, func(code kafka.ErrorCode) bool {
		return code == kafka.ErrNotController || code == kafka.ErrRequestTimedOut
	})
}

// MayBeCorrupt reports whether a consumer may be sent a batch that fails its CRC.
func (r *Run) MayBeCorrupt(id kafka.TopicPartition) bool {
	return r.Shape.BitRot || r.Corruption.Affects(id)
}

// LeaderEpoch returns a partition's epoch in the newest metadata, or 0 on a single node.
func (r *Run) LeaderEpoch(id kafka.TopicPartition) kafka.LeaderEpoch {
	if r.Commits == nil {
		return 0
	}
	_, epoch := r.Commits.Committed(id)
	return epoch
}

// HasLedSince reports whether a broker still leads a partition in the given epoch, according to the
// newest metadata.
func (r *Run) HasLedSince(broker kafka.BrokerID, id kafka.TopicPartition,
	e kafka.LeaderEpoch) bool {
	if r.Commits == nil {
		return true
	}
	p := r.Commits.LatestImage().Partition(id)
	return p != nil && p.Leader == broker && p.LeaderEpoch == e
}
