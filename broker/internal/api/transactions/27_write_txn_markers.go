package transactions

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// MarkerEvent is the trace event of a transaction marker, with its partition and offset.
const MarkerEvent = "transaction ends"

// WriteTxnMarkers (key 27) appends transaction markers and responds once they are durable.
// Coordinators send it, as does kafka-transactions.sh to abort a hanging transaction.
//
// In __consumer_offsets, a commit marker makes the transaction's offsets visible.
//
// Version 2 adds the transaction version (KIP-1228). Source: KIP-98, KIP-664.
func (h *Handler) writeTxnMarkers(t *task.Task, _ *session.Request,
	body *kmsg.WriteTxnMarkersRequest) kmsg.Response {
	response := kmsg.NewPtrWriteTxnMarkersResponse()
	var writes []markerWrite
	for i := range body.Markers {
		marker, result := &body.Markers[i], kmsg.NewWriteTxnMarkersResponseMarker()
		result.ProducerID = marker.ProducerID
		for _, topic := range marker.Topics {
			if len(topic.Partitions) == 0 {
				continue // like Kafka, omit a topic without partitions from the response
			}
			named := kmsg.NewWriteTxnMarkersResponseMarkerTopic()
			named.Topic = topic.Topic
			named.Partitions = make([]kmsg.WriteTxnMarkersResponseMarkerTopicPartition,
				len(topic.Partitions))
			for j, partition := range topic.Partitions {
				entry := &named.Partitions[j]
				entry.Partition = partition
				entry.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				if id, known := h.partitions.PartitionNamed(topic.Topic, kafka.Partition(partition)); known {
					writes = append(writes, markerWrite{id: id, marker: marker, result: entry,
						unversioned: body.Version < 2})
				}
			}
			result.Topics = append(result.Topics, named)
		}
		if len(result.Topics) > 0 {
			response.Markers = append(response.Markers, result)
		}
	}
	h.shards.OnEach(t, h.ownersOf(writes), "WriteTxnMarkers", func(t *task.Task, owner *Handler) {
		for i := range writes {
			if owner.partitions.Owns(writes[i].id) {
				writes[i].code = owner.writeMarker(t, &writes[i])
				t.Pace(markerWork)
			}
		}
		for i := range writes {
			if owner.partitions.Owns(writes[i].id) {
				writes[i].await(t)
			}
		}
	})
	response.Markers = byProducer(response.Markers)
	return response
}

// markerWork is the work of appending a marker, in the units of task.Task.Pace.
const markerWork = 16

// byProducer groups results by producer and topic. As in Kafka, the last result for a duplicate
// partition wins.
func byProducer(results []kmsg.WriteTxnMarkersResponseMarker) (
	merged []kmsg.WriteTxnMarkersResponseMarker) {
	type topicOf struct {
		producer int64
		topic    string
	}
	type partitionOf struct {
		topicOf
		partition int32
	}
	markers, topics, partitions := map[int64]int{}, map[topicOf]int{}, map[partitionOf]int{}
	for _, result := range results {
		i, known := markers[result.ProducerID]
		if !known {
			i = len(merged)
			markers[result.ProducerID] = i
			merged = append(merged, kmsg.WriteTxnMarkersResponseMarker{ProducerID: result.ProducerID})
		}
		marker := &merged[i]
		for _, named := range result.Topics {
			of := topicOf{result.ProducerID, named.Topic}
			j, known := topics[of]
			if !known {
				j = len(marker.Topics)
				topics[of] = j
				marker.Topics = append(marker.Topics,
					kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: named.Topic})
			}
			topic := &marker.Topics[j]
			for _, p := range named.Partitions {
				at := partitionOf{of, p.Partition}
				if index, known := partitions[at]; known {
					topic.Partitions[index] = p
					continue
				}
				partitions[at] = len(topic.Partitions)
				topic.Partitions = append(topic.Partitions, p)
			}
		}
	}
	return merged
}

// markerWrite is the state of writing one marker to one partition.
type markerWrite struct {
	id     kafka.TopicPartition
	marker *kmsg.WriteTxnMarkersRequestMarker
	result *kmsg.WriteTxnMarkersResponseMarkerTopicPartition
	hosted *partitions.Hosted
	// unversioned is set if the request is too old to carry the transaction version. Kafka 4.0 and 4.1
	// send such requests even with transaction version 2, where the producer's next transaction may
	// already be starting when the marker arrives.
	unversioned bool
	// end is the offset after the marker. It is valid if code is None.
	end  kafka.Offset
	code kafka.ErrorCode
	// appendedIn is the partition's LeadershipsLost at the time of the append.
	appendedIn int
}

// ownersOf lists the shards that own the partitions.
func (h *Handler) ownersOf(writes []markerWrite) (shards []int) {
	count := h.World.Shards.Count()
	for shard := range count {
		for i := range writes {
			if partitions.OwnerOf(writes[i].id, count) == shard {
				shards = append(shards, shard)
				break
			}
		}
	}
	return shards
}

// writeMarker appends the marker. If the partition has a coordinator, the marker is appended and
// applied while that coordinator handles no other request.
func (h *Handler) writeMarker(t *task.Task, w *markerWrite) (code kafka.ErrorCode) {
	if w.hosted = h.partitions.Get(w.id); w.hosted == nil {
		return kafka.ErrUnknownTopicOrPartition // as in Kafka, for an offline or non-local replica
	}
	c := h.router.CoordinatorAt(w.id)
	if c == nil {
		return h.appendMarker(t, w)
	}
	rejected := c.Between(t, func(t *task.Task) {
		code = h.appendMarker(t, w)
		if code == kafka.None {
			c.ApplyMarker(kafka.ProducerID(w.marker.ProducerID), w.marker.Committed)
		}
	})
	if rejected != kafka.None {
		return kafka.ErrNotLeaderOrFollower // retriable, as in Kafka
	}
	return code
}

// appendMarker appends the marker, waiting for journal space if needed.
func (h *Handler) appendMarker(t *task.Task, w *markerWrite) kafka.ErrorCode {
	m, kind := w.marker, batch.Abort
	if m.Committed {
		kind = batch.Commit
	}
	if m.ProducerID < 0 {
		return kafka.ErrInvalidProducerIDMapping
	}
	for {
		if w.hosted.Retired {
			return h.partitions.AbsentCode(w.id)
		}
		if !w.hosted.Leads() {
			return kafka.ErrNotLeaderOrFollower
		}
		b := batch.BuildMarker(kind,
			batch.TransactionMarker{CoordinatorEpoch: kafka.LeaderEpoch(m.CoordinatorEpoch)},
			kafka.ProducerID(m.ProducerID), kafka.ProducerEpoch(m.ProducerEpoch), h.World.Clock.Wall())
		bumped := m.TransactionVersion >= epochBumpVersion
		if code := w.hosted.Log.MayEnd(b, bumped); code != kafka.None {
			return code
		}
		appended, code, err := w.hosted.Append(b)
		switch {
		case err == nil:
			presumedBumped := w.unversioned && w.hosted.IsAdding(b.ProducerID(), b.ProducerEpoch())
			w.hosted.CancelVerification(b, bumped || presumedBumped)
			w.end = appended.LastOffset + 1
			w.appendedIn = w.hosted.LeadershipsLost
			h.World.Trace.Event(MarkerEvent, w.hosted.Topic, int64(w.id.Partition),
				int64(appended.LastOffset))
			return code
		case !errors.Is(err, journal.ErrCongested):
			w.hosted.Dir.Fail(err)
			return kafka.ErrKafkaStorageError
		}
		// The error is ignored: if the journal has failed, the next Append reports it.
		_ = w.hosted.Log.AwaitReady(t, len(b), kafka.Never)
	}
}

// epochBumpVersion is the first transaction.version that bumps the producer epoch after every
// transaction. Source: KIP-890.
const epochBumpVersion = 2

// await waits until the marker is committed, and sets the result.
func (w *markerWrite) await(t *task.Task) {
	if w.code == kafka.None && w.appendedIn != w.hosted.LeadershipsLost {
		w.code = kafka.ErrNotLeaderOrFollower // the marker may have been truncated
	}
	if w.code == kafka.None && w.hosted.AwaitAcknowledged(t, w.end, kafka.Never) != nil {
		w.code = kafka.ErrNotLeaderOrFollower // the sender retries with the new leader
	}
	w.result.ErrorCode = int16(w.code)
}
