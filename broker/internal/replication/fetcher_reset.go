package replication

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/shard"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// resetToLeaderStart has the log go on where the leader's begins: what is between is gone there. That may be
// within a batch, which comes whole, so the log begins with the batch.
func (f *fetched) resetToLeaderStart(t *task.Task) error {
	from, start, ok := f.leaderStart(t)
	if !ok || !f.isCurrent() {
		return errLeaderBusy
	}
	return f.resetLog(t, start, from)
}

// resetLog empties the log, and has it go on at an offset. The leader is asked from another on,
// which may be later in the same batch.
func (f *fetched) resetLog(t *task.Task, start, from kafka.Offset) error {
	h := f.hosted
	h.manager.World.Log.Info("discarding the local log to follow the leader", "topic", h.Topic,
		"partition", h.Partition.Partition, "offset", start)
	if start < 0 {
		return badResponse("the log starts at offset %d", start)
	}
	h.leaderStart = 0
	h.ForgetHighWatermark()
	defer h.BeginTruncation()()
	err := h.Log.StartAt(t, start)
	h.LogCut()
	if shard.IsFullDisk(err) {
		return errLeaderBusy // a while later there may be room
	}
	h.leaderStart = from // only now: to ask from there says that the log has got so far
	return err
}

// fetchOffset is the offset from which on a follower asks: behind its log, or where the leader's begins,
// if that is within the batch that comes next.
func (h *partition) fetchOffset() kafka.Offset { return max(h.Log.LogEndOffset(), h.leaderStart) }

// leaderStart is where the leader's log begins, and the batch that has this offset, if there is
// one.
func (f *fetched) leaderStart(t *task.Task) (start, base kafka.Offset, ok bool) {
	q := kmsg.NewPtrListOffsetsRequest()
	q.Version, q.ReplicaID = 6, int32(f.fetcher.manager.Node.NodeID)
	topic, p := kmsg.NewListOffsetsRequestTopic(), kmsg.NewListOffsetsRequestTopicPartition()
	topic.Topic, p.Partition = f.hosted.Topic, int32(f.hosted.Partition.Partition)
	p.CurrentLeaderEpoch, p.Timestamp = int32(f.requested.leaderEpoch), int64(kafka.EarliestTimestamp)
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	response, err := f.fetcher.peer.Ask(t, q, t.Now().Plus(fetchTimeout))
	result, _ := response.(*kmsg.ListOffsetsResponse)
	if err != nil || len(result.Topics) != 1 || len(result.Topics[0].Partitions) != 1 ||
		result.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, 0, false
	}
	start = kafka.Offset(result.Topics[0].Partitions[0].Offset)
	base, ok = f.baseAt(t, start)
	return start, min(start, base), ok
}

// baseAt is where the batch begins that has an offset. It is asked for as a consumer does: a
// follower would say that it has everything before.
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
	response, err := f.fetcher.peer.Ask(t, q, t.Now().Plus(fetchTimeout))
	result, _ := response.(*kmsg.FetchResponse)
	if err != nil || result.ErrorCode != 0 || len(result.Topics) != 1 ||
		len(result.Topics[0].Partitions) != 1 || result.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0, false
	}
	b, _, err := batch.Next(result.Topics[0].Partitions[0].RecordBatches)
	if err != nil {
		return offset, true // none is known to be committed; see append
	}
	return b.BaseOffset(), true
}
