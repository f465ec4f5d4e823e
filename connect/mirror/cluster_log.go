package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/rawfetch"
	"odradek/core/protocol/ancestry"
	"odradek/netio/wait"
)

const (
	scanBytes   = 1 << 20
	lookupBytes = 16 << 10
	// throttlesMax bounds the attempts of a fetch, whose quota the mirror's consumer may have used up.
	throttlesMax = 5
	// The special timestamps of ListOffsets.
	earliest, latest = -2, -1
)

// errPastEnd means that a log ends before the requested offset, or did so after a recovery.
var errPastEnd = errors.New("the offset is past the end of the log")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// recordChecksum covers a record's timestamp, key and value. It is part of stored formats.
func recordChecksum(r *kgo.Record) uint32 {
	sum := crc32.Update(uint32(r.Timestamp.UnixMilli()), castagnoli, r.Key)
	return crc32.Update(sum, castagnoli, r.Value)
}

// partitionLog reads a partition from the leader that the latest Refresh found. It does not retry.
type partitionLog struct {
	Topic     string
	ID        kadm.TopicID
	Partition int32

	cluster  *cluster
	ancestry ancestry.Topic
	// window holds the records in [from, to), from the latest Lookup.
	window   []*kgo.Record
	from, to int64
}

// Log returns a partition of one of the Topics.
func (c *cluster) Log(topic string, partition int32) *partitionLog {
	return &partitionLog{Topic: topic, ID: c.Topics[topic].ID, Partition: partition, cluster: c,
		ancestry: c.ancestries[topic]}
}

// Start returns the log start offset.
func (l *partitionLog) Start(ctx context.Context) (int64, error) {
	return l.listOffset(ctx, earliest)
}

// End returns the high watermark.
func (l *partitionLog) End(ctx context.Context) (int64, error) { return l.listOffset(ctx, latest) }

// FirstAt returns an offset before which all records are older than millis.
func (l *partitionLog) FirstAt(ctx context.Context, millis int64) (int64, error) {
	if millis < 0 {
		return 0, nil
	}
	offset, err := l.listOffset(ctx, millis)
	if err == nil && offset < 0 {
		return l.End(ctx)
	}
	return offset, err
}

// Bounds returns Start and End.
func (l *partitionLog) Bounds(ctx context.Context) (start, end int64, err error) {
	if start, err = l.Start(ctx); err == nil {
		end, err = l.End(ctx)
	}
	return start, end, err
}

// ExpiredEnd returns an offset above every tombstone that compaction has removed as expired. Apache
// Kafka does not report it, so there it is math.MaxInt64.
func (l *partitionLog) ExpiredEnd(ctx context.Context) (int64, error) {
	response, err := l.request(ctx, gateway.ExpiredEndRequest(l.Topic, l.Partition))
	if err != nil {
		return 0, err
	}
	end, code := gateway.ExpiredEndOf(response.(*kmsg.OffsetForLeaderEpochResponse))
	return end, kerr.ErrorForCode(code)
}

// Lookup returns the record or transaction marker at an offset, even if it was aborted. It returns
// nil if retention or compaction has removed it. Lookups in ascending order share fetches.
func (l *partitionLog) Lookup(ctx context.Context, offset int64) (*kgo.Record, error) {
	if l.isLost(offset) {
		return nil, errPastEnd
	}
	if offset < l.from || offset >= l.to {
		if err := l.moveWindow(ctx, offset, lookupBytes); err != nil {
			return nil, err
		}
	}
	i, found := l.find(offset)
	if !found {
		return nil, nil
	}
	return l.window[i], nil
}

// FirstRemoved reads the offsets [from, to), and returns the first for which Lookup returns nil, or
// else to.
func (l *partitionLog) FirstRemoved(ctx context.Context, from, to int64) (int64, error) {
	first := to
	bytes := int32(lookupBytes)
	for offset := from; offset < to; {
		if offset < l.from || offset >= l.to {
			if err := l.moveWindow(ctx, offset, bytes); err != nil {
				return first, err
			}
			bytes = scanBytes
		}
		i, found := l.find(offset)
		if !found {
			first = min(first, offset)
		}
		offset = l.to
		if i < len(l.window) {
			offset = l.window[i].Offset + 1
		}
	}
	return first, nil
}

func (l *partitionLog) find(offset int64) (int, bool) {
	return sort.Find(len(l.window), func(i int) int { return cmp.Compare(offset, l.window[i].Offset) })
}

// AssumeRemoved makes Lookup return nil for all of the present log, without fetching. It returns
// errPastEnd if that does not include offset.
func (l *partitionLog) AssumeRemoved(ctx context.Context, offset int64) error {
	end, err := l.End(ctx)
	if l.window, l.from, l.to = nil, 0, end; err == nil && offset >= end {
		return errPastEnd
	}
	return err
}

func (l *partitionLog) moveWindow(ctx context.Context, offset int64, bytes int32) error {
	fetched, next, err := l.fetch(ctx, offset, bytes, false)
	if err != nil && !errors.Is(err, kerr.OffsetOutOfRange) {
		return err
	}
	if next <= offset {
		// A new leader's high watermark can lag. Unlike Fetch, ListOffsets then returns an error.
		start, end, err := l.Bounds(ctx)
		switch {
		case err != nil:
			return err
		case offset >= end:
			return errPastEnd
		case offset >= max(start, fetched.HighWatermark): // the log has grown since the fetch
			return kerr.OffsetNotAvailable
		}
		next = max(start, offset+1)
	}
	l.window, l.from, l.to = fetched.Records, offset, next
	return nil
}

// FindNewer looks for a committed record in the offsets [from, to) with a timestamp after millis.
// It fetches once, from the first candidate in the time index, so nil does not prove an absence.
func (l *partitionLog) FindNewer(ctx context.Context, millis, from, to int64) (*kgo.Record, error) {
	if from >= to || millis == math.MaxInt64 {
		return nil, nil
	}
	first, err := l.listOffset(ctx, millis+1)
	if err != nil || first < 0 || first >= to {
		return nil, err
	}
	fetched, _, err := l.fetch(ctx, max(first, from), scanBytes, true)
	for _, r := range fetched.Records {
		if r.Offset < to && r.Timestamp.UnixMilli() > millis {
			return r, nil
		}
	}
	return nil, err
}

// Scan visits the committed records from an offset to the end of the log. It fails with a
// retriable error if it reaches an open transaction.
func (l *partitionLog) Scan(ctx context.Context, from int64, visit func(*kgo.Record)) error {
	start, end, err := l.Bounds(ctx)
	if err != nil {
		return err
	}
	return l.ScanRange(ctx, max(from, start), end, func(r *kgo.Record) bool {
		visit(r)
		return true
	})
}

// ScanRange is like Scan for the offsets [from, to) of the log, and ends if visit returns false.
func (l *partitionLog) ScanRange(
	ctx context.Context, from, to int64, visit func(*kgo.Record) bool,
) error {
	for from < to {
		fetched, next, err := l.fetch(ctx, from, scanBytes, true)
		if err != nil {
			return err
		} else if next <= from {
			return fmt.Errorf("an open transaction at offset %d: %w", from, kerr.UnstableOffsetCommit)
		}
		for _, r := range fetched.Records {
			if r.Offset >= to || !visit(r) {
				return nil
			}
		}
		from = next
	}
	return nil
}

func (l *partitionLog) fetch(
	ctx context.Context, offset int64, bytes int32, committed bool,
) (_ kgo.FetchPartition, next int64, _ error) {
	options := rawfetch.Options{Committed: committed, KeepMarkers: !committed}
	wanted := rawfetch.Partition{
		Topic: l.Topic, TopicID: l.ID, Index: l.Partition, Offset: offset, BytesMax: bytes}
	request := options.Request(wanted)
	for range throttlesMax {
		received, err := l.request(ctx, request)
		if err != nil {
			return kgo.FetchPartition{}, 0, err
		}
		response := received.(*kmsg.FetchResponse)
		result, err := rawfetch.Single(response)
		if err == nil {
			fetched, next := options.Records(l.cluster.Client, wanted, result)
			return fetched, next, fetched.Err
		}
		if !errors.Is(err, kerr.ThrottlingQuotaExceeded) {
			return kgo.FetchPartition{}, 0, err
		}
		wait.Sleep(ctx, time.Duration(response.ThrottleMillis)*time.Millisecond)
	}
	return kgo.FetchPartition{}, 0, kerr.ThrottlingQuotaExceeded
}

// listOffset returns -1 if all records are older than timestamp.
func (l *partitionLog) listOffset(ctx context.Context, timestamp int64) (int64, error) {
	request, wanted := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
	wanted.Partition, wanted.Timestamp = l.Partition, timestamp
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: l.Topic,
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{wanted}}}
	response, err := l.request(ctx, request)
	if err != nil {
		return 0, err
	}
	for _, topic := range response.(*kmsg.ListOffsetsResponse).Topics {
		for _, listed := range topic.Partitions {
			if listed.ErrorCode != 0 || listed.Offset >= 0 || timestamp >= 0 {
				return listed.Offset, kerr.ErrorForCode(listed.ErrorCode)
			}
		}
	}
	return 0, kerr.OffsetNotAvailable
}

func (l *partitionLog) request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	partition, exists := l.cluster.Topics[l.Topic].Partitions[l.Partition]
	if !exists {
		return nil, kerr.UnknownTopicOrPartition
	} else if partition.Leader < 0 {
		return nil, kerr.LeaderNotAvailable
	}
	response, err := l.cluster.request(ctx, partition.Leader, request)
	if err != nil {
		return nil, fmt.Errorf("broker %d: %w: %w", partition.Leader, err, kerr.NetworkException)
	}
	return response, nil
}
