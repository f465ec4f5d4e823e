package simulation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/data"
)

const (
	// There are more shards than partitions, so tasks interleave their records.
	shardCount      = 6
	recordInterval  = 150 * time.Millisecond // in each shard
	batchRecordsMax = 8
	// lateStart delays the last topic: it gets no records until the shards have grown to this
	// position.
	lateStart = 20
)

// origin is the system that the source reads. Each shard has positions from 0 up to run.available.
type origin struct {
	end          int64 // the final length of every shard, or 0 while they still grow
	seeks        [shardCount][]seek
	acknowledged []acknowledgement
	// replayable is set if the source does not acknowledge commits.
	replayable bool
}

// seek is an operator's change of a shard's offset.
type seek struct{ from, to int64 }

// item is a record of the origin.
type item struct {
	shard    int
	position int64
}

// acknowledgement is the commit notification that the source received for a record.
type acknowledgement struct {
	item
	target int64
}

func (i item) String() string { return fmt.Sprintf("%d/%d", i.shard, i.position) }

func parseItem(key []byte) (i item) {
	if _, err := fmt.Sscanf(string(key), "%d/%d", &i.shard, &i.position); err != nil {
		panic(err)
	}
	return i
}

// Some items cannot be encoded by the source's converter, decoded by the sink's, or written.
func (i item) unencodable() bool { return i.position%19 == 5 }
func (i item) undecodable() bool { return i.position%17 == 6 }
func (i item) unwritable() bool  { return i.position%23 == 7 }

func (i item) partition() gateway.TopicPartition {
	return gateway.TopicPartition{Topic: topicName(i.shard / partitionCount % topicCount),
		Partition: int32(i.shard % partitionCount)}
}

func (i item) record(revision string) connect.Record {
	var value any = []byte("{}")
	if i.unencodable() {
		value = true
	} else if i.undecodable() {
		value = []byte("{")
	}
	to := i.partition()
	return connect.Record{Topic: to.Topic, Partition: to.Partition, HasPartition: true,
		Key: data.Value{Data: i.String()}, Value: data.Value{Data: value},
		Headers: []connect.Header{{Key: "revision", Value: []byte(revision)}}}
}

func (i item) offset() connect.SourceOffset {
	return connect.SourceOffset{
		Partition: map[string]any{"shard": i.shard}, Offset: map[string]any{"next": i.position}}
}

func storedPosition(offsets []connect.SourceOffset, shard int) int64 {
	t := connect.Task{Offsets: offsets}
	position, _ := t.Offset(item{shard: shard}.offset().Partition)["next"].(int64)
	return position
}

func (r *run) available() int64 {
	if r.origin.end > 0 {
		return r.origin.end
	}
	return int64(time.Duration(r.bed.World.Now()) / recordInterval)
}

// source reads every nth shard, where n is the task count, so changing the count moves shards
// between tasks.
type source struct {
	*run
	revision string
	next     []item
	pending  []item // the first item of each uncommitted batch
}

func shardPart(shard int) string { return fmt.Sprint("shard ", shard) }

func (o *owner) sourcePlugin() connect.Plugin {
	return connect.Plugin{Name: sourceName,
		OpenSource: func(_ context.Context, t *connect.Task) (connect.Source, error) {
			if t.Index == 0 {
				if o.checkNotHalted(); o.endangered(sourceName) {
					return nil, errDanger
				}
			}
			s := &source{run: o.run, revision: t.Config.String("revision")}
			for shard := t.Index; shard < shardCount; shard += t.Count {
				if slices.Contains(t.Suspended, shardPart(shard)) {
					o.reached["source.suspended"]++
					continue
				}
				s.next = append(s.next, item{shard, storedPosition(t.Offsets, shard)})
			}
			if o.origin.replayable {
				return struct{ connect.Source }{s}, nil
			}
			return s, nil
		}}
}

func (s *source) Poll(context.Context) (b connect.Batch, err error) {
	if len(s.next) == 0 || s.latest && !s.started {
		return b, nil
	}
	next := &s.next[s.below(len(s.next))]
	end := min(s.available(), next.position+1+int64(s.below(batchRecordsMax)))
	if next.position >= end ||
		s.available() < lateStart && next.partition().Topic == topicName(topicCount-1) {
		return b, nil
	}
	s.pending = append(s.pending, *next)
	for ; next.position < end; next.position++ {
		b.Records = append(b.Records, next.record(s.revision))
	}
	b.Part = func(int) string { return shardPart(next.shard) }
	for i := 0; i < len(b.Records) && s.broken && next.shard == brokenShard; i++ {
		b.Records[i].Topic, b.Records[i].Partition = "narrow", partitionCount // has no such partition
	}
	if b.Offsets = append(b.Offsets, next.offset()); s.injectFault("source.error", 150) {
		return b, errExternal
	}
	return b, nil
}

func (s *source) Committed(_ context.Context, c connect.Commit) error {
	i := s.pending[0]
	s.pending = s.pending[1:]
	for _, target := range c.Targets {
		s.origin.acknowledged = append(s.origin.acknowledged, acknowledgement{i, target})
		i.position++
	}
	if got := storedPosition(c.Offsets, i.shard); got != i.position {
		s.fail(ruleAcknowledged, "the batch that ends at %v was reported with position %d", i, got)
	}
	return nil
}

func (s *source) Close() error { return nil }
