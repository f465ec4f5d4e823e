package transactions

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/core/coordinator"
	"odradek/core/coordinator/txn"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Once the decision to commit or abort is durable, the leader of each partition in the transaction
// writes a marker. Failures are retried as long as this broker is the coordinator. A new
// coordinator resends all markers.
//
//	__transaction_state   | Ongoing | PrepareCommit |                      | CompleteCommit |
//	                                        | durable                      ^
//	partition 1                             +--> | commit |  --durable-----+
//	partition 2, remote                     +--------> | commit | --durable+

// retryBackoff is the delay before a failed marker is resent.
const retryBackoff = 20 * time.Millisecond

// startCompletion starts the second phase of a transaction whose prepare record has been appended.
func (h *Handler) startCompletion(c *coordinators.Coordinator, end txn.End) {
	decided := c.Log.LogEndOffset()
	h.World.Loop.Spawn("end a transaction", func(t *task.Task) {
		hosted := h.partitions.Get(h.partitionOf(c))
		if hosted == nil || hosted.AwaitAcknowledged(t, decided, kafka.Never) != nil {
			return // this broker is no longer the coordinator
		}
		for left := end.Partitions; len(left) > 0 && h.router.CoordinatorAt(hosted.Partition) == c; {
			if left = h.sendMarkers(t, hosted, &end, left); len(left) > 0 {
				t.Sleep(retryBackoff)
			}
		}
		for h.router.CoordinatorAt(hosted.Partition) == c && !h.writeCompletion(t, c, &end) {
			t.Sleep(retryBackoff)
		}
		endings := h.endingsOf(end.ID)
		endings.count++
		endings.signal.Broadcast()
	})
}

func (h *Handler) partitionOf(c *coordinators.Coordinator) kafka.TopicPartition {
	id, _ := h.partitions.PartitionNamed(c.Topic, c.Partition)
	return id
}

// writeCompletion writes CompleteCommit or CompleteAbort. It returns false if it must be retried.
func (h *Handler) writeCompletion(t *task.Task, c *coordinators.Coordinator, end *txn.End) bool {
	code := c.Execute(t, func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
		return machine.(*txn.Coordinator).Complete(m, end)
	})
	// Do not retry if the coordinator is reloading: it restarts the completion once it has loaded.
	return code == kafka.None || code == kafka.ErrCoordinatorLoadInProgress
}

// sendMarkers sends markers to the partitions' leaders and returns the partitions to retry.
func (h *Handler) sendMarkers(t *task.Task, hosted *partitions.Hosted, end *txn.End,
	partitions []record.Partition) (remaining []record.Partition) {
	// Read the epoch before waiting: under its successor's epoch, a deposed coordinator is not fenced.
	epoch := hosted.Epoch()
	byLeader := map[kafka.BrokerID][]record.Partition{}
	var leaders []kafka.BrokerID
	var unknown []record.Partition
	for _, p := range partitions {
		t.Pace(1)
		if !h.partitionExists(p) {
			unknown = append(unknown, p)
			continue
		}
		leader := h.Image.Topic(p.Topic).Partition(p.Partition).Leader
		if leader == kafka.NoBroker {
			remaining = append(remaining, p)
			continue
		}
		if byLeader[leader] == nil {
			leaders = append(leaders, leader)
		}
		byLeader[leader] = append(byLeader[leader], p)
	}
	perRequest := h.World.Limit("markers of a transaction per request", 2, markersPerRequest)
	task.Each(t, "tell a broker of an end", len(leaders), len(leaders), func(t *task.Task, i int) {
		reachable := true
		for part := range slices.Chunk(byLeader[leaders[i]], perRequest) {
			var result *markerResult
			if reachable {
				result = h.markers.Call(t, leaders[i], markerOf(end, epoch, part), kafka.Never)
			}
			reachable = result != nil
			codes := markerCodes(result)
			for _, p := range part {
				if code, ok := codes[p]; ok && isMarkerDone(code) {
					h.markerDone(hosted, end, p)
				} else {
					remaining = append(remaining, p)
				}
			}
		}
	})
	return append(remaining, h.resolveUnknown(t, hosted, end, unknown)...)
}

// markersPerRequest lets the markers of other transactions go between those of a very wide one.
const markersPerRequest = 256

// resolveUnknown handles partitions that are not in the metadata image, which are either new or
// deleted. It waits for pending metadata, and returns those that then exist. The others were
// deleted and need no marker.
func (h *Handler) resolveUnknown(t *task.Task, hosted *partitions.Hosted, end *txn.End,
	unknown []record.Partition) (remaining []record.Partition) {
	if len(unknown) > 0 {
		h.cluster.AwaitMetadataApplied(t)
	}
	for _, p := range unknown {
		if h.partitionExists(p) {
			remaining = append(remaining, p)
		} else {
			h.markerDone(hosted, end, p)
		}
	}
	return remaining
}

func (h *Handler) partitionExists(p record.Partition) bool {
	topic := h.Image.Topic(p.Topic)
	return topic != nil && int(p.Partition) < topic.PartitionCount()
}

// isMarkerDone reports whether a marker needs no retry. INVALID_PRODUCER_EPOCH means that the
// partition has a newer producer epoch, and so already has a later marker.
func isMarkerDone(code kafka.ErrorCode) bool {
	return code == kafka.None || code == kafka.ErrInvalidProducerEpoch
}

func (h *Handler) markerDone(hosted *partitions.Hosted, end *txn.End, p record.Partition) {
	if c := h.router.CoordinatorAt(hosted.Partition); c != nil && c.Machine() != nil {
		c.Machine().(*txn.Coordinator).MarkerWritten(end, p)
	}
}

func markerOf(end *txn.End, epoch kafka.LeaderEpoch,
	partitions []record.Partition) kmsg.WriteTxnMarkersRequestMarker {
	marker := kmsg.NewWriteTxnMarkersRequestMarker()
	marker.ProducerID, marker.ProducerEpoch = int64(end.ProducerID), int16(end.Epoch)
	marker.Committed, marker.CoordinatorEpoch = end.Committed, int32(epoch)
	marker.TransactionVersion = int8(end.Version)
	for _, p := range partitions {
		if n := len(marker.Topics); n == 0 || marker.Topics[n-1].Topic != p.Topic {
			marker.Topics = append(marker.Topics, kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: p.Topic})
		}
		last := &marker.Topics[len(marker.Topics)-1]
		last.Partitions = append(last.Partitions, int32(p.Partition))
	}
	return marker
}

func markerCodes(result *kmsg.WriteTxnMarkersResponseMarker) map[record.Partition]kafka.ErrorCode {
	codes := map[record.Partition]kafka.ErrorCode{}
	if result == nil {
		return codes
	}
	for _, topic := range result.Topics {
		for _, p := range topic.Partitions {
			codes[record.Partition{Topic: topic.Topic, Partition: kafka.Partition(p.Partition)}] =
				kafka.ErrorCode(p.ErrorCode)
		}
	}
	return codes
}
