package queue

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/protocol/wiretag"
)

// detailTimeout limits each optional part of a description, so that one unreachable broker does
// not prevent the rest.
const detailTimeout = 5 * time.Second

// Queue describes a queue.
type Queue struct {
	Name    string
	Topics  []string
	Workers []kadm.ShareGroupMember
	// Partitions are sorted by topic and partition.
	Partitions []Partition
	// Configs lacks the configs that the broker does not support.
	Configs map[string]Config
	// Dead counts the dead letters that have not been redriven. It is -1 if unknown or if there is
	// no dead-letter topic, and a lower bound if DeadIsPartial is set.
	Dead          int64
	DeadIsPartial bool
	// Warnings explain values that are unknown because a request failed, and why dead letters
	// are being lost.
	Warnings []error
}

// Partition is the state of a share partition.
type Partition struct {
	Topic     string
	Partition int32
	// Unfinished jobs lie in [Start, End). Each is -1 if unknown.
	Start, End int64
	Counts
}

// Counts summarizes unfinished jobs. A value is -1 if unknown.
type Counts struct {
	// Backlog counts all unfinished offsets, including those in flight or delayed.
	Backlog int64
	// InFlight, Delayed and Archiving count the jobs that a worker holds, that wait for their
	// backoff, and that wait for their dead letter to be written. Only Odradek reports them.
	InFlight, Delayed, Archiving int64
	// Expired counts the offsets that were deleted before they were finished. Once a worker has passed
	// them, only the memory of an Odradek leader has the count, so it is a lower bound.
	Expired int64
	// Oldest is the timestamp of the first unfinished job, or zero.
	Oldest time.Time
}

// Total returns the counts of all partitions.
func (q *Queue) Total() (total Counts) {
	sum := func(a, b int64) int64 {
		if a < 0 || b < 0 {
			return -1
		}
		return a + b
	}
	for _, p := range q.Partitions {
		total.Backlog, total.InFlight = sum(total.Backlog, p.Backlog), sum(total.InFlight, p.InFlight)
		total.Delayed = sum(total.Delayed, p.Delayed)
		total.Archiving = sum(total.Archiving, p.Archiving)
		total.Expired = sum(total.Expired, p.Expired)
		if !p.Oldest.IsZero() && (total.Oldest.IsZero() || p.Oldest.Before(total.Oldest)) {
			total.Oldest = p.Oldest
		}
	}
	return total
}

// Summarize returns a queue's workers, offsets and backlog. It reads no records.
func (c *Client) Summarize(ctx context.Context, name string) (*Queue, error) {
	group, err := c.group(ctx, name)
	if err != nil {
		return nil, err
	}
	offsets, err := c.startOffsets(ctx, name)
	if err != nil {
		return nil, err
	}
	q := &Queue{Name: name, Workers: group.Members, Dead: -1, Topics: []string{}}
	if q.Topics = append(q.Topics, slices.Sorted(maps.Keys(offsets))...); len(q.Topics) == 0 {
		return q, nil // kadm would list every topic
	}
	var starts, ends kadm.ListedOffsets
	q.addDetail(ctx, func(ctx context.Context) (err error) {
		starts, err = c.adm.ListStartOffsets(ctx, q.Topics...)
		return wrap("list start offsets", err)
	})
	q.addDetail(ctx, func(ctx context.Context) (err error) {
		ends, err = c.adm.ListEndOffsets(ctx, q.Topics...)
		return wrap("list end offsets", err)
	})
	ends.Each(func(end kadm.ListedOffset) {
		if end.Err != nil && offsets[end.Topic][end.Partition].Err == nil {
			q.Warnings = append(q.Warnings, admin.PartitionError(end.Topic, end.Partition, end.Err))
		}
		// A partition that was added while the queue had no workers has no share state yet. Add an entry
		// for it, so that its records count as backlog.
		known := offsets[end.Topic]
		if _, found := known[end.Partition]; !found && known != nil && end.Err == nil {
			known[end.Partition] = kadm.ShareOffset{Topic: end.Topic, Partition: end.Partition, Lag: -1}
		}
	})
	for _, o := range sortedOffsets(offsets) {
		q.Partitions = append(q.Partitions, newPartition(o, starts, ends))
		if o.Err != nil {
			q.Warnings = append(q.Warnings, wrap(partitionName(o.Topic, o.Partition), o.Err))
		}
	}
	return q, nil
}

// newPartition computes the backlog of a partition. Until a worker fetches, the broker's lag still
// includes offsets that retention has deleted, so the backlog is capped at the length of the log.
func newPartition(o kadm.ShareOffset, starts, ends kadm.ListedOffsets) Partition {
	p := Partition{Topic: o.Topic, Partition: o.Partition, Start: -1,
		End:    admin.ListedOffset(ends, o.Topic, o.Partition),
		Counts: Counts{Backlog: -1, InFlight: -1, Delayed: -1, Archiving: -1, Expired: -1}}
	logStart := admin.ListedOffset(starts, o.Topic, o.Partition)
	if o.Err != nil || o.StartOffset < 0 && logStart != p.End {
		return p
	}
	p.Start, p.Backlog = max(o.StartOffset, logStart), o.Lag
	if span := max(0, p.End-p.Start); p.End >= 0 && (o.Lag < 0 || o.Lag > span) {
		p.Backlog = span
	}
	p.Expired = 0
	if o.StartOffset >= 0 && o.StartOffset < logStart {
		p.Expired = logStart - o.StartOffset
		if o.Lag >= 0 && p.End >= 0 {
			p.Expired = min(p.Expired, o.Lag-p.Backlog) // some of these offsets may be finished
		}
		p.Expired = max(0, p.Expired)
	}
	return p
}

// Describe is like Summarize, but also returns the configs, the leaders' counts, the oldest jobs
// and the number of dead letters.
func (c *Client) Describe(ctx context.Context, name string) (*Queue, error) {
	q, err := c.Summarize(ctx, name)
	if err != nil {
		return nil, err
	}
	q.addDetail(ctx, func(ctx context.Context) (err error) {
		q.Configs, err = c.Settings(ctx, name)
		return err
	})
	q.addDetail(ctx, func(ctx context.Context) error { return c.AddLiveCounts(ctx, q) })
	q.addDetail(ctx, func(ctx context.Context) error { return c.addOldest(ctx, q) })
	if topic := q.Configs[DeadLetterTopic].Value; topic != "" {
		q.addDetail(ctx, func(ctx context.Context) error { return c.countDead(ctx, q, topic) })
		q.addDetail(ctx, func(ctx context.Context) error { return c.CheckDeadLetters(ctx, name, topic) })
	}
	return q, nil
}

// addDetail runs an optional step and records its failure as a warning.
func (q *Queue) addDetail(ctx context.Context, step func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, detailTimeout)
	defer cancel()
	if err := step(ctx); err != nil {
		q.Warnings = append(q.Warnings, err)
	}
}

// LacksLiveCounts reports whether the cluster is known to lack Odradek's queue extensions. Apache
// Kafka can take seconds to respond to AddLiveCounts, so a caller that polls should check first.
func (c *Client) LacksLiveCounts(ctx context.Context, name string) bool {
	return lacksExtensions(ctx, c.kafka, name)
}

// AddLiveCounts sets InFlight, Delayed, Archiving and Expired of q's partitions by querying their
// leaders. Apache Kafka does not report these counts, which then remain unchanged.
func (c *Client) AddLiveCounts(ctx context.Context, q *Queue) (failed error) {
	for _, topic := range q.Topics {
		detail, err := c.topic(ctx, topic)
		failed = cmp.Or(failed, err)
		byLeader, partitions := map[int32][]int32{}, map[int32]*Partition{}
		for i, p := range q.Partitions {
			if d, found := detail.Partitions[p.Partition]; found && p.Topic == topic && d.Leader >= 0 {
				byLeader[d.Leader] = append(byLeader[d.Leader], p.Partition)
				partitions[p.Partition] = &q.Partitions[i]
			}
		}
		for leader, numbers := range byLeader {
			request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
			request.UnknownTags.Set(wiretag.LiveCounts, []byte{1})
			request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: q.Name,
				Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{
					{Topic: topic, Partitions: numbers}}}}
			response, err := request.RequestWith(ctx, c.kafka.Broker(int(leader)))
			failed = cmp.Or(failed, wrap(fmt.Sprintf("query broker %d", leader), err))
			if err != nil || len(response.Groups) != 1 || len(response.Groups[0].Topics) != 1 {
				continue
			}
			for _, result := range response.Groups[0].Topics[0].Partitions {
				if p := partitions[result.Partition]; p != nil && result.ErrorCode == 0 {
					result.UnknownTags.Each(p.decodeTag)
				}
			}
		}
	}
	return failed
}

func (c *Counts) decodeTag(tag uint32, value []byte) {
	if tag != wiretag.LiveCounts {
		return
	}
	expired := int64(-1)
	for i, count := range []*int64{&c.InFlight, &c.Delayed, &c.Archiving, &expired} {
		if len(value) >= 8*(i+1) {
			*count = int64(binary.BigEndian.Uint64(value[8*i:]))
		}
	}
	c.Expired = max(c.Expired, expired) // a leader that has not loaded the partition reports 0
}

// addOldest reads the first unfinished record of each partition.
func (c *Client) addOldest(ctx context.Context, q *Queue) error {
	for i, p := range q.Partitions {
		for offset := p.Start; p.Backlog > 0 && offset < p.End; {
			got, err := c.fetch(ctx, Location{p.Topic, p.Partition, offset}, oneBatch)
			if err != nil {
				return err
			}
			records, next := got.Records, got.Next
			if len(records) > 0 && records[0].Timestamp.UnixMilli() >= 0 {
				q.Partitions[i].Oldest = records[0].Timestamp
			}
			if len(records) > 0 || next <= offset {
				break
			}
			offset = next // the batch was a transaction marker; try the next
		}
	}
	return nil
}
