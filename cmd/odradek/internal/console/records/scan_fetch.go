package records

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/rawfetch"
)

const (
	// roundBytesMax bounds the response bytes of one round of fetches. Each leader may exceed it by
	// one oversized batch.
	roundBytesMax = 16 << 20
	fetchBytesMin = 16 << 10
	fetchBytesMax = 4 << 20
	// fetchWait rarely elapses, because only offsets below the end offset are fetched.
	fetchWait = 500 * time.Millisecond
)

var errNoData = errors.New("the leader returned no data below the end offset; it may be waiting " +
	"for remote storage")

// fetch is one partition's part of a Fetch request.
type fetch struct {
	partition *scanPartition
	offset    int64
	bytesMax  int
	// result has no complete batch if the next one exceeds bytesMax, the client is throttled, or
	// retention has moved scanPartition.Start past offset.
	result kmsg.FetchResponseTopicPartition
}

// fetchAll sets either the result or scanPartition.Err of each fetch.
func (t *scanTopic) fetchAll(ctx context.Context, fetches []*fetch) {
	byID := map[int32]*fetch{}
	var partitions []*scanPartition
	for _, f := range fetches {
		byID[f.partition.ID], partitions = f, append(partitions, f.partition)
	}
	t.onLeaders(ctx, partitions, func(leader kmsg.Requestor, led []*scanPartition) error {
		return t.fetchFrom(ctx, leader, led, byID)
	})
	refreshed := false
	for _, f := range fetches {
		if f.result.ErrorCode != kerr.OffsetOutOfRange.Code {
			continue
		}
		if !refreshed {
			t.listOffsets(ctx, earliest, func(p *scanPartition, offset int64) { p.Start = offset })
			refreshed = true
		}
		if f.offset >= f.partition.Start {
			f.partition.Err = kerr.OffsetOutOfRange
		}
	}
}

func (t *scanTopic) fetchFrom(
	ctx context.Context, leader kmsg.Requestor, partitions []*scanPartition, byID map[int32]*fetch,
) error {
	var wanted []rawfetch.Partition
	requested := map[int32]*fetch{}
	for _, p := range partitions {
		f := byID[p.ID]
		requested[p.ID] = f
		wanted = append(wanted, rawfetch.Partition{
			Topic: t.Name, TopicID: t.id, Index: p.ID, Offset: f.offset, BytesMax: int32(f.bytesMax)})
	}
	options := rawfetch.Options{
		Committed: t.isolation == 1, Wait: fetchWait, BytesMin: 1, BytesMax: roundBytesMax}
	ctx, cancel := context.WithTimeout(ctx, t.cluster.fetchTimeout())
	defer cancel()
	response, err := options.Request(wanted...).RequestWith(ctx, leader)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return err
	}
	// The leader is stalled if it returns neither a batch nor an error for any partition, although
	// they all have unread offsets. A throttled response does not count: it may be empty, and kgo
	// delays the next request.
	stalled := response.ThrottleMillis == 0
	for _, topic := range response.Topics {
		for _, result := range topic.Partitions {
			f := requested[result.Partition]
			if f == nil {
				continue
			}
			if f.result = result; result.ErrorCode != kerr.OffsetOutOfRange.Code {
				f.partition.Err = kerr.ErrorForCode(result.ErrorCode)
			}
			stalled = stalled && result.ErrorCode == 0 && !rawfetch.HasBatch(result.RecordBatches) &&
				f.offset < f.partition.End
		}
	}
	if stalled {
		return errNoData
	}
	return nil
}
