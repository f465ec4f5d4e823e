package rawfetch

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Options apply to a whole fetch. The zero value is a read_uncommitted fetch that does not wait.
type Options struct {
	// Committed selects read_committed.
	Committed bool
	// KeepMarkers makes Records return transaction markers too.
	KeepMarkers bool
	// Wait is how long the leader may wait for BytesMin bytes.
	Wait     time.Duration
	BytesMin int32
	// BytesMax, if not zero, limits the response, except that its first batch is always complete.
	BytesMax int32
}

// Partition is one partition's part of a request.
type Partition struct {
	// A request has either Topic or TopicID, depending on its version.
	Topic    string
	TopicID  [16]byte
	Index    int32
	Offset   int64
	BytesMax int32
	// LeaderEpoch, if set, makes a broker with another leader epoch reject the fetch.
	LeaderEpoch *int32
}

// Request returns a Fetch request. It keeps the order of the partitions, in which the leader fills
// the response.
func (o Options) Request(partitions ...Partition) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.MaxWaitMillis = int32(o.Wait.Milliseconds())
	request.MinBytes = o.BytesMin
	request.MaxBytes = cmp.Or(o.BytesMax, request.MaxBytes)
	if o.Committed {
		request.IsolationLevel = 1
	}
	var topic *kmsg.FetchRequestTopic
	for _, p := range partitions {
		if topic == nil || topic.Topic != p.Topic || topic.TopicID != p.TopicID {
			request.Topics = append(request.Topics,
				kmsg.FetchRequestTopic{Topic: p.Topic, TopicID: p.TopicID})
			topic = &request.Topics[len(request.Topics)-1]
		}
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition = p.Index
		wanted.FetchOffset = p.Offset
		wanted.PartitionMaxBytes = p.BytesMax
		if p.LeaderEpoch != nil {
			wanted.CurrentLeaderEpoch = *p.LeaderEpoch
		}
		topic.Partitions = append(topic.Partitions, wanted)
	}
	return request
}

// Single returns the result of a request for one partition, without checking the partition's own
// error code. A throttled response is empty, which Single reports as kerr.ThrottlingQuotaExceeded.
func Single(response *kmsg.FetchResponse) (*kmsg.FetchResponseTopicPartition, error) {
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return nil, kerr.ThrottlingQuotaExceeded
	}
	return &response.Topics[0].Partitions[0], nil
}

// Records returns the records at or after p.Offset, and the offset at which to continue. It uses
// the client's decompressor, with its limit, but ignores an LZ4 content checksum. fetched.Err is
// the partition's error or a decoding error. The records end before a batch that cannot be decoded,
// which is a BatchError only if it is the first.
func (o Options) Records(
	client *kgo.Client, p Partition, result *kmsg.FetchResponseTopicPartition,
) (fetched kgo.FetchPartition, next int64) {
	options := kgo.ProcessFetchPartitionOpts{
		Topic: p.Topic, Partition: p.Index, Offset: p.Offset, KeepControlRecords: o.KeepMarkers}
	if o.Committed {
		options.IsolationLevel = kgo.ReadCommitted()
	}
	decompressor := lenient{client.OptValue(kgo.WithDecompressor).(kgo.Decompressor)}
	fetched, next = kgo.ProcessFetchPartition(options, result, decompressor, nil)
	if fetched.Err == nil || result.ErrorCode != 0 {
		return fetched, next
	}
	bad, found := findBadBatch(p, result, decompressor)
	if !found { // the batches contradict each other, or one is incomplete
		bad = BatchError{First: next, Last: next, Err: withoutAdvice(fetched.Err)}
	}
	fetched.Records = slices.DeleteFunc(fetched.Records,
		func(r *kgo.Record) bool { return r.Offset >= bad.First })
	if next = min(next, bad.First); next > p.Offset {
		fetched.Err = nil
		return fetched, next
	}
	fetched.Err = bad
	return fetched, p.Offset
}

// findBadBatch returns the first batch of a result that cannot be decoded.
func findBadBatch(
	p Partition, result *kmsg.FetchResponseTopicPartition, decompressor kgo.Decompressor,
) (BatchError, bool) {
	var decoder Decoder
	aborted := NewAborted(result)
	for rest := result.RecordBatches; HasBatch(rest); {
		var data []byte
		data, rest = Split(rest)
		if _, err := decoder.Decode(p.Topic, p.Index, data, aborted, decompressor); err != nil {
			return NewBatchError(data, err), true
		}
	}
	return BatchError{}, false
}
