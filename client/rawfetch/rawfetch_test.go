package rawfetch

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
)

func TestRequestOptions(t *testing.T) {
	for options, want := range map[Options][4]int32{
		{}: {0, 0, 0, math.MaxInt32},
		{Committed: true, Wait: time.Second, BytesMin: 2, BytesMax: 3}: {1, 1000, 2, 3},
	} {
		r := options.Request()
		got := [4]int32{int32(r.IsolationLevel), r.MaxWaitMillis, r.MinBytes, r.MaxBytes}
		if got != want || r.ReplicaID != -1 || r.SessionEpoch != -1 {
			t.Errorf("%+v: got %+v", options, r)
		}
	}
}

func TestRequestGroupsOnlyAdjacentPartitions(t *testing.T) {
	request := Options{}.Request(
		Partition{Topic: "a", Index: 1, Offset: 7, BytesMax: 9},
		Partition{Topic: "a", LeaderEpoch: new(int32(0))},
		Partition{Topic: "b"},
		Partition{Topic: "b", TopicID: [16]byte{1}},
		Partition{Topic: "a", Index: 2})
	var got string
	for _, topic := range request.Topics {
		got += fmt.Sprint(topic.Topic, topic.TopicID[0])
		for _, p := range topic.Partitions {
			got += fmt.Sprint([]any{p.Partition, p.FetchOffset, p.PartitionMaxBytes, p.CurrentLeaderEpoch})
		}
	}
	if want := "a0[1 7 9 -1][0 0 0 0]b0[0 0 0 -1]b1[0 0 0 -1]a0[2 0 0 -1]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSingle(t *testing.T) {
	one := []kmsg.FetchResponseTopic{{Partitions: make([]kmsg.FetchResponseTopicPartition, 1)}}
	for response, want := range map[*kmsg.FetchResponse]error{
		{Topics: one}:                         nil,
		{ThrottleMillis: 1}:                   kerr.ThrottlingQuotaExceeded,
		{ErrorCode: kerr.UnknownTopicID.Code}: kerr.UnknownTopicID,
	} {
		result, err := Single(response)
		if !errors.Is(err, want) || (result == nil) == (err == nil) {
			t.Errorf("%+v: got %v, %v", response, result, err)
		}
	}
}

func TestSplitDropsAPartialBatch(t *testing.T) {
	one := transactional(0, 1).Build()
	two := slices.Concat(one, one)
	for size := range len(two) + 1 {
		first, rest := Split(two[:size])
		complete := size / len(one)
		if len(first) != min(complete, 1)*len(one) || (rest != nil) != (complete == 2) {
			t.Errorf("%d bytes are split into %d and %d", size, len(first), len(rest))
		}
	}
}

func transactional(offset kafka.Offset, producer kafka.ProducerID) *batch.Builder {
	b := batch.NewBuilder().At(offset, 0).Transactional().Producer(producer, 0, 0)
	b.Append(0, nil, []byte("value"))
	return b
}

func marker(offset kafka.Offset, producer kafka.ProducerID, kind batch.ControlType) batch.Batch {
	b := batch.NewBuilder().At(offset, 0).Control().Transactional().Producer(producer, 0, 0)
	b.AppendControl(0, kind, batch.TransactionMarker{}.Append(nil))
	return b.Build()
}

// interleaved returns the offsets [0, 12), of which 1, 3 and 8 are committed records.
func interleaved() *kmsg.FetchResponseTopicPartition {
	return &kmsg.FetchResponseTopicPartition{
		AbortedTransactions: []kmsg.FetchResponseTopicPartitionAbortedTransaction{
			{ProducerID: 1, FirstOffset: 5}, {ProducerID: 1, FirstOffset: 0}},
		RecordBatches: slices.Concat(
			transactional(0, 1).Build(),
			transactional(1, 2).Compress(batch.Gzip, batch.DefaultLevel).Build(),
			marker(2, 1, batch.Abort),
			transactional(3, 1).Build(),
			marker(4, 1, batch.Commit),
			transactional(5, 1).Build(),
			marker(6, 2, batch.Commit),
			transactional(7, 1).Build(),
			transactional(8, 2).Span(3).Build(), // compaction has removed its last records
			transactional(12, 2).Build()[:30]),
	}
}

func offsets(records []*kgo.Record) (all []int64) {
	for _, r := range records {
		all = append(all, r.Offset)
	}
	return all
}

func TestRecords(t *testing.T) {
	client := idleClient(t)
	for _, c := range []struct {
		options Options
		from    int64
		want    []int64
	}{
		{Options{}, 0, []int64{0, 1, 3, 5, 7, 8}},
		{Options{Committed: true}, 0, []int64{1, 3, 8}},
		{Options{KeepMarkers: true}, 5, []int64{5, 6, 7, 8}},
		{Options{}, 9, nil},
	} {
		fetched, next := c.options.Records(client, Partition{Offset: c.from}, interleaved())
		got := offsets(fetched.Records)
		if fetched.Err != nil || next != 12 || !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v up to %d, %v", c, got, next, fetched.Err)
		}
	}
}

func TestDecoder(t *testing.T) {
	for want, aborted := range map[string]Aborted{
		"[0 1 3 5 7 8] 12": nil,
		"[1 3 8] 12":       NewAborted(interleaved()),
	} {
		var d Decoder
		var got []int64
		var next int64
		for rest := interleaved().RecordBatches; HasBatch(rest); {
			var data []byte
			data, rest = Split(rest)
			b, err := d.Decode("t", 0, data, aborted, kgo.DefaultDecompressor())
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, offsets(b.Records)...)
			next = b.Next
		}
		if fmt.Sprint(got, next) != want {
			t.Errorf("got %v %d, want %s", got, next, want)
		}
	}
}
