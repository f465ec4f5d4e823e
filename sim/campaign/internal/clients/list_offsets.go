package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// ListOffset sends ListOffsets to a partition's leader and records the result.
func ListOffset(a *harness.Actor, t *task.Task, k *Cursor, at kafka.Timestamp,
	version int16) *kmsg.ListOffsetsResponseTopicPartition {
	return ListOffsetOn(a, t, LeaderConn(a, t, k), k, at, version)
}

// ListOffsetOn is like ListOffset, but sends the request on conn, whose broker is or is about to
// become the leader.
func ListOffsetOn(a *harness.Actor, t *task.Task, conn *client.Conn, k *Cursor, at kafka.Timestamp,
	version int16) *kmsg.ListOffsetsResponseTopicPartition {
	request := harness.ListOffsets(version, k.Topic.Name, k.Partition, at)
	committed, epoch := kafka.Offset(0), kafka.LeaderEpoch(0)
	if v := a.Run.Commits; v != nil {
		committed, epoch = v.Committed(k.Topic.Partition(k.Partition))
	}
	call, response := harness.Call(t, conn, request)
	reply, ok := response.(*kmsg.ListOffsetsResponse)
	if !ok {
		return nil
	}
	if len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 {
		a.Fail("the ListOffsets response does not match the request")
		return nil
	}
	part := &reply.Topics[0].Partitions[0]
	switch code := kafka.ErrorCode(part.ErrorCode); {
	case code == kafka.None:
	case code == kafka.ErrKafkaStorageError, code == kafka.ErrNotLeaderOrFollower,
		code == kafka.ErrRequestTimedOut && a.Run.Bucket != nil && (at >= 0 || at == kafka.MaxTimestamp):
		checkStorageError(a, k.Topic, k.Partition, call)
		return nil
	default:
		unknown := code == kafka.ErrUnknownTopicOrPartition
		if k.Topic.DeleteSent == check.Never && k.Partition < k.Topic.Partitions &&
			!a.Run.Tolerates(code) && (!unknown || k.mustBeKnown(call)) {
			a.FailOnLoss("%s-%d: ListOffsets returned %v", k.Topic.Name, k.Partition, code)
		}
		return nil
	}
	if at == kafka.LatestTimestamp && part.LeaderEpoch >= int32(epoch) &&
		kafka.Offset(part.Offset) < committed {
		a.Run.Violation("R-LinRead", "A leader's latest offset covers all records committed before the "+
			"request.",
			a.Name, "%s-%d: the leader of epoch %d reports end offset %d, below committed offset %d",
			k.Topic.Name, k.Partition, part.LeaderEpoch, part.Offset, committed)
	}
	if at == kafka.LatestTimestamp || at == kafka.EarliestTimestamp {
		h := a.Run.Recorder.Of(k.Topic)
		h.Lists = append(h.Lists, check.ListOffsets{Operation: a.Run.Recorder.Done(a.Process, call),
			Partition: k.Topic.Partition(k.Partition), Earliest: at == kafka.EarliestTimestamp,
			Offset: kafka.Offset(part.Offset)})
	}
	return part
}
