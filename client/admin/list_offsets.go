package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/netio/wait"
)

// settleTimeout limits the retries of a partition that returns a retriable error. It covers the
// time that a new leader needs to hear from its followers, but not an outage.
const settleTimeout = time.Second

// OffsetQuery looks up offsets so that an unavailable partition does not affect the others.
type OffsetQuery struct {
	Client *kgo.Client
	// Topics is the metadata in which leaders are looked up. The caller supplies it because a new
	// Metadata request could go to a broker that hangs.
	Topics kadm.TopicDetails
	// Committed selects the read_committed isolation level.
	Committed bool
	// Timeout limits the wait for a leader. A lookup also takes at most half of the time that its
	// context has left, so that the caller can still use a partial result.
	Timeout time.Duration
}

// List returns an entry for each of the partitions: its offset at the timestamp, or its error.
func (q OffsetQuery) List(
	ctx context.Context, partitions Assignment, timestamp kafka.Timestamp,
) kadm.ListedOffsets {
	ctx, cancel := q.limit(ctx)
	defer cancel()
	listed := kadm.ListedOffsets{}
	for _, t := range partitions {
		listed[t.Topic] = map[int32]kadm.ListedOffset{}
		for _, p := range t.Partitions {
			listed[t.Topic][p] = kadm.ListedOffset{Topic: t.Topic, Partition: p, Offset: -1,
				Timestamp: -1, Err: ErrMissingResult}
		}
	}
	request := func(partitions Assignment) *kmsg.ListOffsetsRequest {
		request := ListOffsetsRequest(partitions, int64(timestamp))
		if q.Committed {
			request.IsolationLevel = 1
		}
		return request
	}
	leaders := q.byLeader(partitions)
	shards := make(chan kgo.ResponseShard, len(leaders))
	for leader, led := range leaders {
		go func() { // exits when ctx ends
			shard := kgo.ResponseShard{Req: request(AssignmentOf(led)), Err: kerr.LeaderNotAvailable}
			if leader >= 0 {
				shard.Resp, shard.Err = q.Client.Broker(int(leader)).Request(ctx, shard.Req)
			}
			shards <- shard
		}()
	}
	for range leaders {
		addShard(listed, <-shards)
	}
	// Retry the partitions with retriable errors. Their leaders may have changed, so use
	// RequestSharded, which looks up the current ones.
	for deadline := time.Now().Add(settleTimeout); time.Now().Before(deadline); {
		failed := kadm.TopicsSet{}
		listed.Each(func(o kadm.ListedOffset) {
			if code, isCode := errors.AsType[*kerr.Error](o.Err); o.Err != nil &&
				(!isCode || code.Retriable) {
				failed.Add(o.Topic, o.Partition)
			}
		})
		if len(failed) == 0 || !wait.Sleep(ctx, pollInterval) {
			break
		}
		for _, shard := range q.Client.RequestSharded(ctx, request(AssignmentOf(failed))) {
			addShard(listed, shard)
		}
	}
	return listed
}

func (q OffsetQuery) byLeader(partitions Assignment) map[int32]kadm.TopicsSet {
	leaders := map[int32]kadm.TopicsSet{}
	for _, t := range partitions {
		for _, p := range t.Partitions {
			leader := int32(-1)
			if detail, found := q.Topics[t.Topic].Partitions[p]; found {
				leader = detail.Leader
			}
			led := leaders[leader]
			led.Add(t.Topic, p)
			leaders[leader] = led
		}
	}
	return leaders
}

func (q OffsetQuery) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, min(q.Timeout, time.Until(deadline)/2))
	}
	return context.WithTimeout(ctx, q.Timeout)
}

func addShard(listed kadm.ListedOffsets, shard kgo.ResponseShard) {
	set := func(topic string, partition int32, offset, timestamp int64, err error) {
		if o, requested := listed[topic][partition]; requested {
			o.Offset, o.Timestamp, o.Err = offset, timestamp, err
			listed[topic][partition] = o
		}
	}
	if response, ok := shard.Resp.(*kmsg.ListOffsetsResponse); ok && shard.Err == nil {
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				set(t.Topic, p.Partition, p.Offset, p.Timestamp, kerr.ErrorForCode(p.ErrorCode))
			}
		}
	} else if request, ok := shard.Req.(*kmsg.ListOffsetsRequest); ok {
		for _, t := range request.Topics {
			for _, p := range t.Partitions {
				// Keep the partition's first error. A retry that runs out of time must not replace it.
				if errors.Is(listed[t.Topic][p.Partition].Err, ErrMissingResult) {
					set(t.Topic, p.Partition, -1, -1, cmp.Or(shard.Err, ErrMissingResult))
				}
			}
		}
	}
}

// Readable is the range [Start, End) that a consumer can read from a partition.
type Readable struct {
	// Start and End are -1 if the partition cannot be read at all.
	Start, End int64
	// Err is set if the partition may have committed records outside the range.
	Err error
}

// Readable returns the readable range of each partition. A new leader rejects ListOffsets with
// OFFSET_NOT_AVAILABLE until its high watermark has caught up, but still serves fetches. In that
// case the end of the range comes from a Fetch response.
func (q OffsetQuery) Readable(
	ctx context.Context, name string, partitions []int32,
) map[int32]Readable {
	topic := q.Topics[name]
	starts := q.List(ctx, Assignment{{topic.Topic, partitions}}, kafka.EarliestTimestamp)[topic.Topic]
	var online []int32
	for _, p := range partitions {
		if starts[p].Err == nil {
			online = append(online, p)
		}
	}
	ends := q.List(ctx, Assignment{{topic.Topic, online}}, kafka.LatestTimestamp)[topic.Topic]
	ctx, cancel := q.limit(ctx)
	defer cancel()
	ranges := map[int32]Readable{}
	for _, p := range partitions {
		r := Readable{starts[p].Offset, ends[p].Offset, cmp.Or(starts[p].Err, ends[p].Err)}
		if r.Err != nil {
			r.End = -1
		}
		if errors.Is(ends[p].Err, kerr.OffsetNotAvailable) {
			r.End = q.fetchLimit(ctx, Peek{Leader: topic.Partitions[p].Leader, Topic: topic.Topic,
				TopicID: topic.ID, Partition: p, Offset: r.Start, BytesMax: 1})
		}
		if r.End < 0 {
			r.Start = -1
		}
		ranges[p] = r
	}
	return ranges
}

// fetchLimit returns the offset up to which the leader serves fetches, or -1.
func (q OffsetQuery) fetchLimit(ctx context.Context, peek Peek) int64 {
	switch peeked, err := peek.Fetch(ctx, q.Client); {
	case err != nil:
		return -1
	case q.Committed:
		return max(peek.Offset, peeked.LastStableOffset)
	default:
		return max(peek.Offset, peeked.HighWatermark)
	}
}

// PartitionError returns an *Error that names a partition, or nil if err is nil.
func PartitionError(topic string, partition int32, err error) error {
	return wrap(fmt.Sprintf("%s partition %d", topic, partition), err)
}
