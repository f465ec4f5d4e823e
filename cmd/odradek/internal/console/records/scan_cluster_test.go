package records

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"sort"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
)

// Batch attributes.
const (
	snappy        = 2
	transactional = 0x10
	marker        = 0x30
)

// fakeLog is a partition with at most one transactional producer.
type fakeLog struct {
	start, end  int64
	offline     bool
	unconfirmed bool // ListOffsets for the end offset fails with OFFSET_NOT_AVAILABLE.
	batches     [][]byte
	ends        []int64
	aborted     [][2]int64 // first offset and marker offset
}

// add appends a batch of count records, step offsets apart, and returns their offsets.
func (l *fakeLog) add(attributes int16, millis int64, count, step int, value []byte) []int64 {
	b := kmsg.RecordBatch{FirstOffset: l.end, Magic: 2, Attributes: attributes, ProducerID: 7,
		LastOffsetDelta: int32(max(1, count*step) - 1), FirstTimestamp: millis, NumRecords: int32(count)}
	var offsets []int64
	for i := range count {
		body := (&kmsg.Record{OffsetDelta: int32(i * step), Value: value}).AppendTo(nil)[1:]
		b.Records = append(binary.AppendVarint(b.Records, int64(len(body))), body...)
		offsets = append(offsets, l.end+int64(i*step))
	}
	if attributes == snappy {
		b.Records = new(batch.Codecs).Compress(nil, batch.Snappy, batch.DefaultLevel, b.Records)
	}
	b.Length = int32(49 + len(b.Records))
	data := b.AppendTo(nil)
	binary.BigEndian.PutUint32(data[17:], crc32.Checksum(data[21:], crc32.MakeTable(crc32.Castagnoli)))
	l.end += int64(b.LastOffsetDelta) + 1
	l.batches, l.ends = append(l.batches, data), append(l.ends, l.end)
	return offsets
}

// read returns the fetch result for the partition. It truncates the last batch at the byte limit,
// as Apache Kafka does.
func (l *fakeLog) read(
	p kmsg.FetchRequestTopicPartition, first bool,
) kmsg.FetchResponseTopicPartition {
	out := kmsg.FetchResponseTopicPartition{Partition: p.Partition, HighWatermark: l.end,
		LastStableOffset: l.end}
	if p.FetchOffset < l.start {
		out.ErrorCode = kerr.OffsetOutOfRange.Code
		return out
	}
	at := sort.Search(len(l.ends), func(i int) bool { return l.ends[i] > p.FetchOffset })
	limit := int(p.PartitionMaxBytes)
	if first && at < len(l.batches) {
		limit = max(limit, len(l.batches[at]))
	}
	for _, b := range l.batches[at:] {
		out.RecordBatches = append(out.RecordBatches, b[:min(len(b), limit-len(out.RecordBatches))]...)
	}
	for _, a := range l.aborted {
		if a[1] >= p.FetchOffset {
			out.AbortedTransactions = append(out.AbortedTransactions,
				kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: 7, FirstOffset: a[0]})
		}
	}
	return out
}

type fakeCluster struct {
	logs    []fakeLog
	fetches atomic.Int64
}

func (c *fakeCluster) open() *scanTopic {
	cluster := scanCluster{Any: c, Timeout: time.Hour, Broker: func(int32) kmsg.Requestor { return c }}
	topic, err := openScanTopic(context.Background(), cluster, "t", allPartitions, true)
	if err != nil {
		panic(err)
	}
	return topic
}

func (c *fakeCluster) Request(_ context.Context, request kmsg.Request) (kmsg.Response, error) {
	switch request := request.(type) {
	case *kmsg.ListOffsetsRequest:
		var topic kmsg.ListOffsetsResponseTopic
		for _, p := range request.Topics[0].Partitions {
			l := &c.logs[p.Partition]
			result := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Offset: l.end}
			if p.Timestamp == earliest {
				result.Offset = l.start
			} else if l.unconfirmed {
				result.Offset, result.ErrorCode = -1, kerr.OffsetNotAvailable.Code
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		return &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{topic}}, nil
	case *kmsg.FetchRequest:
		c.fetches.Add(1)
		var topic kmsg.FetchResponseTopic
		for i, p := range request.Topics[0].Partitions {
			topic.Partitions = append(topic.Partitions, c.logs[p.Partition].read(p, i == 0))
		}
		return &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}}, nil
	}
	topic := kmsg.MetadataResponseTopic{Topic: new("t")}
	for i, l := range c.logs {
		p := kmsg.MetadataResponseTopicPartition{Partition: int32(i), Leader: int32(i % 2)}
		if l.offline {
			p.Leader = -1
		}
		topic.Partitions = append(topic.Partitions, p)
	}
	return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}}, nil
}
