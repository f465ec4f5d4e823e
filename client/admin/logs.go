package admin

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
)

// PartitionID identifies a partition by topic name.
type PartitionID struct {
	Topic     string
	Partition int32
}

// LogExtent describes a leader's log: the offsets [Start, End) and their size on its disk. -1 means
// unknown.
type LogExtent struct {
	Start, End, Bytes int64
	// Tiers is nil unless the partition is tiered.
	Tiers *dirstate.Tiers
	// Exposure is nil unless the partition is tiered or backed up.
	Exposure *dirstate.Exposure
}

// setSizes reads the leader's entry in a DescribeLogDirs response.
func (l *LogExtent) setSizes(local int64, tags *kmsg.Tags) {
	l.Bytes = local
	tiers := dirstate.ReadTiers(tags)
	if tiers != nil {
		l.Exposure = &tiers.Exposure
	}
	if tiers.IsTiered() {
		l.Tiers = tiers
	}
}

func unknownExtent() *LogExtent { return &LogExtent{Start: -1, End: -1, Bytes: -1} }

// RemoteBytes returns the size in remote storage, or -1 if it is unknown or there is none.
func (l LogExtent) RemoteBytes() int64 {
	if l.Tiers != nil {
		return l.Tiers.Remote
	}
	return -1
}

// TotalBytes is like Bytes, but includes the records that are only in remote storage.
func (l LogExtent) TotalBytes() int64 {
	if l.Tiers != nil {
		return l.Tiers.Total
	}
	return l.Bytes
}

// Records returns the number of offsets, or -1. Compaction and transaction markers make it an upper
// bound on the number of records.
func (l LogExtent) Records() int64 {
	if l.Start < 0 || l.End < 0 {
		return -1
	}
	return max(0, l.End-l.Start)
}

// LogExtents is the result of DescribeLogs.
type LogExtents struct {
	// OffsetErr and SizeErr each hold one of the errors that left the offsets or the size of a
	// partition unknown. Partitions without a leader cause no error.
	OffsetErr, SizeErr error

	mutex sync.Mutex
	logs  map[PartitionID]*LogExtent
}

// Of returns the log of a partition.
func (l *LogExtents) Of(topic string, partition int32) LogExtent {
	return *cmp.Or(l.logs[PartitionID{topic, partition}], unknownExtent())
}

// DescribeLogs queries the leaders of the topics concurrently. Unlike kadm it does not wait for
// elections, so a dead broker causes no delay. A hung broker delays it until ctx is done.
func DescribeLogs(ctx context.Context, client *kgo.Client, topics kadm.TopicDetails) *LogExtents {
	l := &LogExtents{logs: map[PartitionID]*LogExtent{}}
	leaders := map[int32]bool{}
	topics.EachPartition(func(p kadm.PartitionDetail) {
		l.logs[PartitionID{p.Topic, p.Partition}] = unknownExtent()
		leaders[p.Leader] = true
	})
	delete(leaders, -1)
	var all sync.WaitGroup
	for id := range leaders {
		all.Go(func() { l.query(ctx, client.Broker(int(id)), id, ledBy(topics, id)) })
	}
	all.Wait()
	return l
}

func (l *LogExtents) query(ctx context.Context, broker kmsg.Requestor, id int32, led Assignment) {
	var ends *kmsg.ListOffsetsResponse
	var dirs *kmsg.DescribeLogDirsResponse
	earliest := ListOffsetsRequest(led, int64(kafka.EarliestTimestamp))
	starts, err := earliest.RequestWith(ctx, broker)
	if err != nil && ctx.Err() == nil { // retry once: the connection may be stale
		starts, err = earliest.RequestWith(ctx, broker)
	}
	if err == nil {
		ends, err = ListOffsetsRequest(led, int64(kafka.LatestTimestamp)).RequestWith(ctx, broker)
	}
	if err == nil {
		q := kmsg.NewPtrDescribeLogDirsRequest()
		for _, t := range led {
			q.Topics = append(q.Topics,
				kmsg.DescribeLogDirsRequestTopic{Topic: t.Topic, Partitions: t.Partitions})
		}
		dirs, err = q.RequestWith(ctx, broker)
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	op := fmt.Sprintf("query broker %d", id)
	if ends == nil {
		l.OffsetErr = wrap(op, err)
		return
	}
	l.addOffsets(starts, func(log *LogExtent, offset int64) { log.Start = offset })
	l.addOffsets(ends, func(log *LogExtent, offset int64) { log.End = offset })
	if err == nil {
		err = kerr.ErrorForCode(dirs.ErrorCode)
	}
	if err != nil {
		l.SizeErr = wrap(op, err)
		return
	}
	for key, replica := range currentReplicas(dirs) {
		if log := l.logs[key]; log != nil {
			log.setSizes(replica.Size, &replica.UnknownTags)
		}
	}
}

func (l *LogExtents) addOffsets(response *kmsg.ListOffsetsResponse, set func(*LogExtent, int64)) {
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				op := fmt.Sprintf("list the offsets of %s-%d", t.Topic, p.Partition)
				l.OffsetErr = ResponseError(op, p.ErrorCode, nil)
			} else if log := l.logs[PartitionID{t.Topic, p.Partition}]; log != nil {
				set(log, p.Offset)
			}
		}
	}
}

// OffsetsAtTime returns, for each partition, the offset of the first record at or after a Unix time
// in milliseconds, or the end offset if there is none. It fails unless every lookup succeeds.
func OffsetsAtTime(ctx context.Context, adm *kadm.Client, topic string, partitions []int32,
	millis int64) (kadm.Offsets, error) {
	op := "list offsets by timestamp for " + topic
	// Clamp the time to 0: ListOffsets treats negative timestamps as special values, such as the end
	// of the log.
	listed, err := adm.ListOffsetsAfterMilli(ctx, max(millis, 0), topic)
	offsets := kadm.Offsets{}
	for _, p := range partitions {
		at := ListedOffset(listed, topic, p)
		if at < 0 {
			return nil, wrap(fmt.Sprintf("%s partition %d", op, p),
				cmp.Or(listed[topic][p].Err, err, ErrMissingResult))
		}
		offsets.AddOffset(topic, p, at, -1)
	}
	return offsets, nil
}

// ledBy returns the partitions that a broker leads.
func ledBy(topics kadm.TopicDetails, broker int32) (led Assignment) {
	for name, t := range topics {
		var partitions []int32
		for number, p := range t.Partitions {
			if p.Leader == broker {
				partitions = append(partitions, number)
			}
		}
		if slices.Sort(partitions); len(partitions) > 0 {
			led = append(led, TopicPartitions{name, partitions})
		}
	}
	slices.SortFunc(led, func(a, b TopicPartitions) int { return cmp.Compare(a.Topic, b.Topic) })
	return led
}

// ListOffsetsRequest returns a request for the same timestamp in each partition.
func ListOffsetsRequest(partitions Assignment, timestamp int64) *kmsg.ListOffsetsRequest {
	q := kmsg.NewPtrListOffsetsRequest()
	for _, t := range partitions {
		topic := kmsg.ListOffsetsRequestTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			one := kmsg.NewListOffsetsRequestTopicPartition()
			one.Partition, one.Timestamp = p, timestamp
			topic.Partitions = append(topic.Partitions, one)
		}
		q.Topics = append(q.Topics, topic)
	}
	return q
}

// LogDir is a log directory of a broker.
type LogDir struct {
	Path   string
	Failed bool
	// Cordoned directories receive no new replicas.
	Cordoned bool
	// TotalBytes and UsableBytes describe the file system, without the space that it reserves.
	// They are -1 if unknown.
	TotalBytes, UsableBytes int64
	// Replicas and LogBytes cover the replicas in the response, including future ones.
	Replicas int
	LogBytes int64
}

// Full reports whether the directory has no space for writes.
func (d LogDir) Full() bool { return d.TotalBytes > 0 && d.UsableBytes == 0 }

func logDirsOf(response *kmsg.DescribeLogDirsResponse) (all []LogDir) {
	for _, d := range response.Dirs {
		dir := LogDir{Path: d.Dir, Failed: d.ErrorCode != 0, Cordoned: d.IsCordoned,
			TotalBytes: d.TotalBytes - dirstate.ReadSpace(&d).Reserved, UsableBytes: d.UsableBytes}
		for _, t := range d.Topics {
			for _, p := range t.Partitions {
				dir.Replicas++
				dir.LogBytes += p.Size
			}
		}
		all = append(all, dir)
	}
	return all
}

type describedReplica = kmsg.DescribeLogDirsResponseDirTopicPartition

// currentReplicas yields the replicas that are not future ones.
func currentReplicas(
	response *kmsg.DescribeLogDirsResponse,
) iter.Seq2[PartitionID, describedReplica] {
	return func(yield func(PartitionID, describedReplica) bool) {
		for _, d := range response.Dirs {
			for _, t := range d.Topics {
				for _, p := range t.Partitions {
					if !p.IsFuture && !yield(PartitionID{t.Topic, p.Partition}, p) {
						return
					}
				}
			}
		}
	}
}
