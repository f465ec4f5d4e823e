package fetch

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/protocol/unread"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/tiering"
)

// ListOffsets (key 2) looks up offsets by timestamp, or by a sentinel such as earliest or latest.
//
// Results are never stale. Latest is the high watermark, or the last stable offset with
// read_committed. Lookups by timestamp include remote records, and unlike in Kafka so does the
// lookup of the maximum timestamp. A request for a partition that is being
// created is retried once; see produce/new_topic.go.
//
// Version 2 adds the isolation level, version 4 leader epochs (KIP-320), and version 7 the max
// timestamp lookup (KIP-734). Versions 8, 9 and 11 add lookups for tiered storage.
func (h *Handler) listOffsets(t *task.Task, _ *session.Request,
	body *kmsg.ListOffsetsRequest) kmsg.Response {
	response := h.ListOffsets(t, body)
	if h.shouldRetryListOffsets(response) {
		h.cluster.AwaitReceivedMetadata(t)
		return h.ListOffsets(t, body)
	}
	return response
}

// ListOffsets serves a request from the current metadata, without authorization.
func (h *Handler) ListOffsets(t *task.Task,
	body *kmsg.ListOffsetsRequest) *kmsg.ListOffsetsResponse {
	response := kmsg.NewPtrListOffsetsResponse()
	var ids []kafka.TopicPartition
	var requested []kmsg.ListOffsetsRequestTopicPartition
	var results []*kmsg.ListOffsetsResponseTopicPartition
	for _, topic := range body.Topics {
		if len(topic.Partitions) == 0 {
			continue // like Kafka, omit a topic without partitions
		}
		result := kmsg.NewListOffsetsResponseTopic()
		result.Topic = topic.Topic
		result.Partitions = make([]kmsg.ListOffsetsResponseTopicPartition, 0, len(topic.Partitions))
		repeats := countPartitions(t, topic.Partitions)
		for _, partition := range topic.Partitions {
			t.Pace(1)
			times := repeats[partition.Partition]
			if times == 0 {
				continue // a duplicate
			}
			repeats[partition.Partition] = 0
			result.Partitions = append(result.Partitions, kmsg.NewListOffsetsResponseTopicPartition())
			entry := &result.Partitions[len(result.Partitions)-1]
			entry.Partition = partition.Partition
			id, known := h.partitions.PartitionNamed(topic.Topic, kafka.Partition(partition.Partition))
			switch {
			case body.IsolationLevel < 0 || body.IsolationLevel > 1:
				entry.ErrorCode = int16(kafka.ErrUnknownServerError)
				continue
			case times > 1:
				entry.ErrorCode = int16(kafka.ErrInvalidRequest)
				continue
			case body.Version < specialTimestampSince(kafka.Timestamp(partition.Timestamp)):
				entry.ErrorCode = int16(kafka.ErrUnsupportedVersion)
				continue
			case !known:
				entry.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
				continue
			}
			ids = append(ids, id)
			requested = append(requested, partition)
			results = append(results, entry)
		}
		response.Topics = append(response.Topics, result)
	}
	h.listEach(t, body, ids, requested, results)
	return response
}

// listEach fills in the result of each partition. Lookups in remote storage run concurrently, and a
// second pass collects them.
func (h *Handler) listEach(t *task.Task, body *kmsg.ListOffsetsRequest, ids []kafka.TopicPartition,
	requested []kmsg.ListOffsetsRequestTopicPartition,
	results []*kmsg.ListOffsetsResponseTopicPartition) {
	committed := body.IsolationLevel == 1
	wantsMarkers := unread.WantsMarkers(body)
	remote := make([]*tiering.Lookup, len(ids))
	store := func(i int, hosted *partitions.Hosted, found listedOffset, code kafka.ErrorCode) {
		if code == kafka.None && !hosted.Leads() {
			// leadership was lost during the lookup, so the offset may no longer exist
			code = kafka.ErrNotLeaderOrFollower
		}
		if code != kafka.None {
			results[i].ErrorCode = int16(code)
			return
		}
		results[i].Offset = int64(found.offset)
		results[i].Timestamp = int64(found.timestamp)
		results[i].LeaderEpoch = int32(found.epoch)
	}
	h.partitions.AtPartitions(t, "ListOffsets", ids, func(t *task.Task, hosted *partitions.Hosted,
		code kafka.ErrorCode, i int) {
		found := noListedOffset()
		if hosted != nil {
			found, code = listOffset(t, hosted, requested[i], committed, kafka.BrokerID(body.ReplicaID))
		}
		if code == needsLookup {
			remote[i] = tiering.Of(hosted).Lookup(hosted, kafka.Timestamp(requested[i].Timestamp),
				hosted.FetchLimit(committed), timeoutOf(body))
		} else {
			store(i, hosted, found, code)
		}
		isLatest := kafka.Timestamp(requested[i].Timestamp) == kafka.LatestTimestamp
		if wantsMarkers && isLatest && results[i].ErrorCode == 0 {
			if markers, ok := hosted.Markers(t, found.offset); ok {
				unread.WriteMarkers(results[i], markers)
			}
		}
		t.Pace(1)
	})
	if !slices.ContainsFunc(remote, func(l *tiering.Lookup) bool { return l != nil }) {
		return
	}
	h.partitions.AtPartitions(t, "ListOffsets", ids, func(t *task.Task, hosted *partitions.Hosted,
		code kafka.ErrorCode, i int) {
		if remote[i] == nil {
			return
		}
		found, err := remote[i].Await(t)
		if errors.Is(err, task.ErrDeadline) {
			code = kafka.ErrRequestTimedOut
		} else if err != nil && hosted != nil && !hosted.Retired {
			code = kafka.ErrKafkaStorageError
		}
		store(i, hosted, listedOffset{found.Offset, found.Timestamp, found.Epoch}, code)
	})
}

// needsLookup is returned by listOffset if the result may be in remote storage.
const needsLookup = kafka.ErrOffsetMovedToTieredStorage

// timeoutOf returns the request's timeout, or 0 if its version has none.
func timeoutOf(body *kmsg.ListOffsetsRequest) time.Duration {
	if body.Version < 10 {
		return 0
	}
	return kafka.Milliseconds(int64(body.TimeoutMillis))
}

// countPartitions counts the occurrences of each partition.
func countPartitions(t *task.Task,
	partitions []kmsg.ListOffsetsRequestTopicPartition) map[int32]int {
	counts := make(map[int32]int, len(partitions))
	for i := range partitions {
		t.Pace(1)
		counts[partitions[i].Partition]++
	}
	return counts
}

// listedOffset is the result of ListOffsets for one partition.
type listedOffset struct {
	offset    kafka.Offset
	timestamp kafka.Timestamp
	epoch     kafka.LeaderEpoch
}

func noListedOffset() listedOffset {
	return listedOffset{kafka.NoOffset, kafka.NoTimestamp, kafka.NoLeaderEpoch}
}

// listOffset looks up one partition's offset, on the shard that owns it.
func listOffset(t *task.Task, p *partitions.Hosted, q kmsg.ListOffsetsRequestTopicPartition,
	committed bool, from kafka.BrokerID) (listedOffset, kafka.ErrorCode) {
	if p.Log.Failed() != nil {
		return noListedOffset(), kafka.ErrKafkaStorageError
	}
	if code := p.CheckLeader(kafka.LeaderEpoch(q.CurrentLeaderEpoch)); code != kafka.None {
		return noListedOffset(), code
	}
	if p.HasFollower(from) && kafka.Timestamp(q.Timestamp) == kafka.LatestTimestamp {
		// A Kafka follower truncates to this offset after OFFSET_OUT_OF_RANGE. Return the log end offset,
		// because the high watermark may be held back by that follower.
		return listedOffset{p.Log.LogEndOffset(), kafka.NoTimestamp, p.Epoch()}, kafka.None
	}
	if kafka.Timestamp(q.Timestamp) == kafka.EarliestLocalTimestamp &&
		(p.Log.HasOffloaded() || p.HasFollower(from)) {
		start := p.Log.LocalStartOffset()
		return listedOffset{start, kafka.NoTimestamp, p.Log.EpochAt(start)}, kafka.None
	}
	if !p.IsSettled() && kafka.Timestamp(q.Timestamp) != kafka.EarliestTimestamp {
		return noListedOffset(), kafka.ErrOffsetNotAvailable
	}
	if tiering.NeedsLookup(p, kafka.Timestamp(q.Timestamp)) {
		return noListedOffset(), needsLookup
	}
	switch kafka.Timestamp(q.Timestamp) {
	case kafka.LatestTimestamp:
		return listedOffset{p.FetchLimit(committed), kafka.NoTimestamp, p.Epoch()}, kafka.None
	case kafka.EarliestTimestamp, kafka.EarliestLocalTimestamp:
		start := p.Log.FlushedStartOffset()
		return listedOffset{start, kafka.NoTimestamp, p.Log.EpochAt(start)}, kafka.None
	case kafka.LatestTieredTimestamp, kafka.EarliestPendingUpload:
		return noListedOffset(), kafka.None
	}
	found, err := p.OffsetForTimestamp(t, kafka.Timestamp(q.Timestamp), p.FetchLimit(committed))
	return listed(p, found, err)
}

func listed(p *partitions.Hosted, found log.Found, err error) (listedOffset, kafka.ErrorCode) {
	switch {
	case err != nil:
		p.ReportReadError(err)
		return noListedOffset(), kafka.ErrKafkaStorageError
	case !found.Found:
		return noListedOffset(), kafka.None
	}
	return listedOffset{found.Offset, found.Timestamp, found.Epoch}, kafka.None
}

// specialTimestampSince returns the version that introduced a sentinel timestamp.
func specialTimestampSince(timestamp kafka.Timestamp) int16 {
	switch timestamp {
	case kafka.MaxTimestamp:
		return 7
	case kafka.EarliestLocalTimestamp:
		return 8
	case kafka.LatestTieredTimestamp:
		return 9
	case kafka.EarliestPendingUpload:
		return 11
	}
	if timestamp < kafka.EarliestPendingUpload {
		return math.MaxInt16 // no version supports it
	}
	return 0
}

// shouldRetryListOffsets reports whether a partition may have failed because local metadata lags.
func (h *Handler) shouldRetryListOffsets(response *kmsg.ListOffsetsResponse) bool {
	return slices.ContainsFunc(response.Topics, func(topic kmsg.ListOffsetsResponseTopic) bool {
		return slices.ContainsFunc(topic.Partitions, func(p kmsg.ListOffsetsResponseTopicPartition) bool {
			if p.ErrorCode == int16(kafka.None) {
				return false
			}
			id, _ := h.partitions.PartitionNamed(topic.Topic, kafka.Partition(p.Partition))
			return h.partitions.MetadataMayLag(id, kafka.ErrorCode(p.ErrorCode))
		})
	})
}
