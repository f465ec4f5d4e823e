package wire

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// FetchResponse encodes a Fetch response. It holds only the lengths of the records, and reports
// where to splice them in. It is reusable: call Reset, then AddTopic and AddPartition in request
// order, fill in Partitions in any order, and call AppendFrame.
//
//	throttle_ms: int32
//	error: int16   session_id: int32          v7+
//	topics: array of
//	    name: text (v4-12) or topic_id: uuid (v13+)
//	    partitions: array of
//	        index: int32   error: int16
//	        high_watermark, last_stable_offset: int64
//	        log_start_offset: int64            v5+
//	        aborted: nullable array of producer_id, first_offset: int64 [tags]
//	        preferred_read_replica: int32      v11+
//	        records: length, then  <-- Splice.At is here
//	        [tags: 0 diverging_epoch, 1 current_leader; v12+]
//	    [tags]
//	[tags: 0 node_endpoints, v16+]             compact and tagged from v12
type FetchResponse struct {
	ThrottleMillis int32
	// Error is the top-level error code, used for fetch sessions.
	Error     kafka.ErrorCode
	SessionID int32
	Topics    []FetchResponseTopic
	// Partitions holds the partitions of all topics, in order.
	Partitions []FetchResponsePartition
	// NodeEndpoints holds the endpoints of the leaders in the partitions' CurrentLeader.
	NodeEndpoints []NodeEndpoint
}

// FetchResponseTopic is one topic of a FetchResponse.
type FetchResponseTopic struct {
	Name    []byte
	TopicID kafka.TopicID
	// Partitions is the number of entries in FetchResponse.Partitions that belong to the topic.
	Partitions int
}

// FetchResponsePartition is the result for one partition.
type FetchResponsePartition struct {
	Partition kafka.Partition
	Error     kafka.ErrorCode
	// Omit excludes the partition, and its topic if no other partition remains. An incremental fetch
	// omits unchanged partitions (KIP-227).
	Omit             bool
	HighWatermark    kafka.Offset
	LastStableOffset kafka.Offset
	LogStartOffset   kafka.Offset
	// Aborted lists the aborted transactions that overlap the records, in the order of their markers.
	// It is nil, encoded as null, for read_uncommitted.
	Aborted []AbortedTransaction
	// PreferredReadReplica redirects a consumer to another replica (KIP-392).
	PreferredReadReplica kafka.BrokerID
	// RecordsBytes is the size of the records, which are sent separately; see Splice.
	RecordsBytes int32
	// DivergingEpoch is set if the fetcher's log diverges from the leader's (KIP-595).
	DivergingEpoch EpochEndOffset
	CurrentLeader  CurrentLeader
}

// AbortedTransaction identifies a transaction whose records a read_committed consumer skips.
type AbortedTransaction struct {
	ProducerID  kafka.ProducerID
	FirstOffset kafka.Offset
}

// EpochEndOffset is a leader epoch and its exclusive end offset.
type EpochEndOffset struct {
	// Epoch is kafka.NoLeaderEpoch if the value is unset.
	Epoch     kafka.LeaderEpoch
	EndOffset kafka.Offset
}

func noEpochEndOffset() EpochEndOffset {
	return EpochEndOffset{kafka.NoLeaderEpoch, kafka.NoOffset}
}

// epochEndOffsetBytes is the encoded size of an EpochEndOffset: epoch, end offset and empty tags.
const epochEndOffsetBytes = 4 + 8 + 1

// Splice marks where a partition's records must be inserted into an encoded response.
type Splice struct {
	// At is the position in the encoded bytes before which the records go.
	At int
	// Partition is the partition's index in FetchResponse.Partitions.
	Partition int
	// Bytes is the size of the records. It is always positive.
	Bytes int32
}

// Reset empties the response, drops all references to the request frame and releases oversized
// slices.
func (r *FetchResponse) Reset() {
	*r = FetchResponse{
		Topics: recycle(r.Topics), Partitions: recycle(r.Partitions),
		NodeEndpoints: recycle(r.NodeEndpoints),
	}
}

// AddTopic appends a topic, to which later calls to AddPartition apply. name must stay valid until
// the response is encoded.
func (r *FetchResponse) AddTopic(name []byte, id kafka.TopicID) {
	r.Topics = append(r.Topics, FetchResponseTopic{Name: name, TopicID: id})
}

// AddPartition appends a partition to the last topic, without records and with
// every optional field unset. The pointer is valid until the next call.
func (r *FetchResponse) AddPartition(partition kafka.Partition) *FetchResponsePartition {
	assert.That(len(r.Topics) > 0, "a partition belongs to a topic")
	r.Topics[len(r.Topics)-1].Partitions++
	r.Partitions = append(r.Partitions, FetchResponsePartition{
		Partition: partition, HighWatermark: kafka.NoOffset,
		LastStableOffset: kafka.NoOffset, LogStartOffset: kafka.NoOffset,
		PreferredReadReplica: kafka.NoBroker, CurrentLeader: noLeader(),
		DivergingEpoch: noEpochEndOffset(),
	})
	return &r.Partitions[len(r.Partitions)-1]
}

// AppendFrame appends the length, header and body to dst, without the records. The length includes
// the records. It also appends the splices, in order of position.
//
//	dst     | length header ... records length | tags ... records length | tags ...
//	splices                                    ^ At                      ^ At
//
// The caller sends dst up to the first At, then that partition's records, then dst up to the second
// At, and so on.
func (r *FetchResponse) AppendFrame(
	dst []byte, splices []Splice, version int16, correlationID int32,
) ([]byte, []Splice) {
	start, earlier := len(dst), len(splices)
	dst = AppendResponseHeader(BeginFrame(dst), KeyFetch, version, correlationID)
	dst, splices = r.Append(dst, splices, version)
	recordsBytes := int64(0)
	for _, splice := range splices[earlier:] {
		recordsBytes += int64(splice.Bytes)
	}
	EndFrame(dst, start, recordsBytes)
	return dst, splices
}

// Append appends the response's body in a version from 4 to 18, without its
// records: see AppendFrame.
func (r *FetchResponse) Append(
	dst []byte, splices []Splice, version int16,
) ([]byte, []Splice) {
	assert.That(lookup(KeyFetch).Serves(version), "the response version is supported")
	flexible := version >= 12
	dst = appendInt32(dst, r.ThrottleMillis)
	if version >= 7 {
		dst = appendInt16(dst, int16(r.Error))
		dst = appendInt32(dst, r.SessionID)
	}
	dst = appendLength(dst, flexible, r.topicsKept())
	first := 0
	for i := range r.Topics {
		topic := &r.Topics[i]
		end := first + topic.Partitions
		if kept := countKept(r.Partitions[first:end]); kept > 0 {
			dst = appendTopic(dst, version >= 13, flexible, topic.Name, topic.TopicID)
			dst = appendLength(dst, flexible, kept)
			for j := first; j < end; j++ {
				dst, splices = r.appendPartition(dst, splices, j, version)
			}
			if flexible {
				dst = append(dst, 0)
			}
		}
		first = end
	}
	assert.That(first == len(r.Partitions), "every partition belongs to a topic")
	if flexible {
		dst = appendEndpointTags(dst, version >= 16, r.NodeEndpoints)
	}
	return dst, splices
}

// topicsKept counts the topics with a partition that is not omitted.
func (r *FetchResponse) topicsKept() int {
	topics, first := 0, 0
	for i := range r.Topics {
		end := first + r.Topics[i].Partitions
		if countKept(r.Partitions[first:end]) > 0 {
			topics++
		}
		first = end
	}
	return topics
}

func countKept(partitions []FetchResponsePartition) int {
	kept := 0
	for i := range partitions {
		if !partitions[i].Omit {
			kept++
		}
	}
	return kept
}

func (r *FetchResponse) appendPartition(
	dst []byte, splices []Splice, index int, version int16,
) ([]byte, []Splice) {
	p := &r.Partitions[index]
	if p.Omit {
		return dst, splices
	}
	flexible := version >= 12
	dst = appendInt32(dst, int32(p.Partition))
	dst = appendInt16(dst, int16(p.Error))
	dst = appendInt64(dst, int64(p.HighWatermark))
	dst = appendInt64(dst, int64(p.LastStableOffset))
	if version >= 5 {
		dst = appendInt64(dst, int64(p.LogStartOffset))
	}
	dst = appendAborted(dst, flexible, p.Aborted)
	if version >= 11 {
		dst = appendInt32(dst, int32(p.PreferredReadReplica))
	}
	assert.That(p.RecordsBytes >= 0, "RecordsBytes is not negative")
	dst = appendLength(dst, flexible, int(p.RecordsBytes))
	if p.RecordsBytes > 0 {
		splices = append(splices, Splice{len(dst), index, p.RecordsBytes})
	}
	if flexible {
		dst = p.appendTags(dst)
	}
	return dst, splices
}

func appendAborted(dst []byte, flexible bool, aborted []AbortedTransaction) []byte {
	if aborted == nil {
		return appendLength(dst, flexible, -1)
	}
	dst = appendLength(dst, flexible, len(aborted))
	for _, transaction := range aborted {
		dst = appendInt64(dst, int64(transaction.ProducerID))
		dst = appendInt64(dst, int64(transaction.FirstOffset))
		if flexible {
			dst = append(dst, 0)
		}
	}
	return dst
}

// appendTags appends the partition's tagged fields that are set. Note that the epoch is the first
// field of DivergingEpoch, but the second of CurrentLeader.
func (p *FetchResponsePartition) appendTags(dst []byte) []byte {
	count := len(dst)
	dst = append(dst, 0)
	if p.DivergingEpoch.Epoch != kafka.NoLeaderEpoch {
		dst[count]++
		dst = append(dst, 0, epochEndOffsetBytes)
		dst = appendInt32(dst, int32(p.DivergingEpoch.Epoch))
		dst = appendInt64(dst, int64(p.DivergingEpoch.EndOffset))
		dst = append(dst, 0)
	}
	if p.CurrentLeader.LeaderID != kafka.NoBroker {
		dst[count]++
		dst = p.CurrentLeader.appendTo(dst, 1)
	}
	return dst
}

// SetFetchThrottle overwrites throttle_ms in a frame from FetchResponse.AppendFrame. The throttle
// time depends on the frame's length, so it is known only after encoding.
func SetFetchThrottle(frame []byte, version int16, millis int32) {
	at := 4 + 4 // skip the frame length and the correlation ID
	if api, _ := Lookup(KeyFetch); api.Flexible(version) {
		at++ // skip the header's empty tagged fields
	}
	appendInt32(frame[:at], millis)
}
