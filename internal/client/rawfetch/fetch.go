package rawfetch

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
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
// the partition's error or a decoding error. The records end before a short batch, which is an
// error only if it is the first.
func (o Options) Records(
	client *kgo.Client, p Partition, result *kmsg.FetchResponseTopicPartition,
) (fetched kgo.FetchPartition, next int64) {
	options := kgo.ProcessFetchPartitionOpts{
		Topic: p.Topic, Partition: p.Index, Offset: p.Offset, KeepControlRecords: o.KeepMarkers}
	if o.Committed {
		options.IsolationLevel = kgo.ReadCommitted()
	}
	decompressor := lenient{client.OptValue(kgo.WithDecompressor).(kgo.Decompressor)}
	var short batch.Batch
	intact := *result
	rest := result.RecordBatches
	count := func(m kgo.FetchBatchMetrics) {
		if short != nil {
			return
		}
		size := batchSize(rest)
		if b := batch.Batch(rest[:size]); isShort(b, m.NumRecords) && int64(b.LastOffset()) >= p.Offset {
			short = b
			intact.RecordBatches = result.RecordBatches[:len(result.RecordBatches)-len(rest)]
		}
		rest = rest[size:]
	}
	fetched, next = kgo.ProcessFetchPartition(options, result, decompressor, count)
	if short == nil {
		return fetched, next
	}
	hasOtherCause := fetched.Err != nil && !IsShort(fetched.Err)
	if hasOtherCause && next <= max(p.Offset, int64(short.BaseOffset())) {
		return fetched, next // kgo has stopped at that batch, and knows the cause
	}
	fetched, next = kgo.ProcessFetchPartition(options, &intact, decompressor, nil)
	if next == p.Offset {
		fetched.Err = ShortBatchError{int64(short.BaseOffset()), int64(short.LastOffset())}
	}
	return fetched, next
}

// IsShort reports whether err is kgo's error for a batch whose records contradict its record count.
// That error has no type, so its text is compared.
func IsShort(err error) bool {
	return err != nil && strings.Contains(err.Error(), "invalid record batch: decoded ")
}

// ShortBatchError is a batch with a valid CRC, but fewer readable records than its header declares.
type ShortBatchError struct{ First, Last int64 }

// Error names the offsets of the batch.
func (e ShortBatchError) Error() string {
	return fmt.Sprintf("the batch with offsets %d to %d has fewer records than its header declares",
		e.First, e.Last)
}
