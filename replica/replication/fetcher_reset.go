package replication

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
)

// resetToLeaderStart restarts the log at the leader's log start offset, because the leader has
// deleted the records that this follower would fetch next. If that offset is inside a batch, the
// log starts at the batch's base offset.
func (f *fetched) resetToLeaderStart(t *task.Task) error {
	from, start, ok := f.leaderStart(t)
	if !ok || !f.isCurrent() {
		return errLeaderBusy
	}
	if err := f.mayDiscard(from); err != nil {
		return err
	}
	return f.resetLog(t, start, from)
}

// resetLog empties the log and restarts it at start. Fetching resumes at from, which may be later
// in the same batch.
func (f *fetched) resetLog(t *task.Task, start, from kafka.Offset) error {
	h := f.hosted
	h.manager.World.Log.Info("discarding the local log to follow the leader", "topic", h.Topic,
		"partition", h.Partition.Partition, "offset", start)
	if start < 0 {
		return badResponse("the log starts at offset %d", start)
	}
	h.leaderStart, h.health.discard = 0, nil
	h.ResetHighWatermark()
	return h.runTruncation(t, func(t *task.Task) error { return h.startAt(t, start, from) })
}

func (p *partition) startAt(t *task.Task, start, from kafka.Offset) error {
	err := p.Log.StartAt(t, start)
	p.LogTruncated()
	if shard.IsFullDisk(err) {
		return errLeaderBusy // retry when space is free
	} else if err != nil {
		return err
	}
	p.leaderStart = from // set last: a fetch from this offset acknowledges all earlier records
	return nil
}

// fetchOffset returns the log end offset, or the leader's log start offset if that is inside the
// next batch.
func (p *partition) fetchOffset() kafka.Offset { return max(p.Log.LogEndOffset(), p.leaderStart) }

// leaderStart requests the leader's log start offset and the base offset of the batch that contains
// it, if any.
func (f *fetched) leaderStart(t *task.Task) (start, base kafka.Offset, ok bool) {
	q := kmsg.NewPtrListOffsetsRequest()
	q.Version, q.ReplicaID = 6, int32(f.fetcher.manager.Node.NodeID)
	topic, p := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsRequestTopicPartition()
	topic.Topic, p.Partition = f.hosted.Topic, int32(f.hosted.Partition.Partition)
	p.CurrentLeaderEpoch, p.Timestamp = int32(f.requested.leaderEpoch), int64(kafka.EarliestTimestamp)
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	response, err := f.fetcher.peer.Request(t, q, t.Now().Plus(fetchTimeout))
	result, _ := response.(*kmsg.ListOffsetsResponse)
	if err != nil || len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 ||
		result.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, 0, false
	}
	start = kafka.Offset(result.Topics[0].Partitions[0].Offset)
	base, ok = f.baseAt(t, start)
	return start, min(start, base), ok
}

// baseAt returns the base offset of the leader's batch that contains offset. It fetches as a
// consumer, because a follower fetch would acknowledge all earlier records.
func (f *fetched) baseAt(t *task.Task, offset kafka.Offset) (kafka.Offset, bool) {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.SessionEpoch, q.MaxBytes = fetchVersion, -1, 1
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch = int32(f.hosted.Partition.Partition),
		int32(f.requested.leaderEpoch)
	p.FetchOffset, p.PartitionMaxBytes = int64(offset), 1
	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID = f.hosted.Partition.Topic
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	response, err := f.fetcher.peer.Request(t, q, t.Now().Plus(fetchTimeout))
	result, _ := response.(*kmsg.FetchResponse)
	if err != nil || result.ErrorCode != 0 || len(result.Topics) != 1 ||
		len(result.Topics[0].Partitions) != 1 {
		return 0, false
	}
	if code := kafka.ErrorCode(result.Topics[0].Partitions[0].ErrorCode); code != kafka.None {
		// A Kafka leader may deny READ to brokers. Then assume that a batch starts at offset.
		return offset, code == kafka.ErrTopicAuthorizationFailed
	}
	b, _, err := batch.Next(result.Topics[0].Partitions[0].RecordBatches)
	if err != nil {
		return offset, true // no committed batch yet; fetched.append resets the log again if needed
	}
	return b.BaseOffset(), true
}
