package harness

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/sim/client"
)

// Tolerates reports whether a client of a cluster must tolerate an error. In a steady period (see
// steady_state.go), a client tolerates only the errors that its own stale metadata or a topic with
// too few replicas can cause. checks.WatchResponses verifies that such an error really has one
// of those causes.
func (r *Run) Tolerates(code kafka.ErrorCode) bool {
	if r.Shape.Nodes < 2 || !IsTransientInCluster(code) {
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
	return r.Shape.Nodes > 1 && HasError(response, kafka.ErrNotController, kafka.ErrRequestTimedOut)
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

// MayLimitState reports whether a request may have met a low client.state.max.bytes.
func (r *Run) MayLimitState(call *client.Call) bool {
	return check.Event(call.Called) < r.StateLimitedUntil
}

// MayRejectProducer is MayLimitState for a Produce request. A partition that has been at the limit
// also makes an unknown producer retry later on, unless that starts at sequence 0.
func (r *Run) MayRejectProducer(call *client.Call) bool {
	request, ok := call.Request.(*kmsg.ProduceRequest)
	if !ok || r.StateLimitedUntil == 0 {
		return false
	}
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			b := batch.Batch(p.Records)
			hasProducer := len(b) >= batch.HeaderSize && b.ProducerID() >= 0
			if hasProducer && (r.MayLimitState(call) || b.BaseSequence() > 0) {
				return true
			}
		}
	}
	return false
}
