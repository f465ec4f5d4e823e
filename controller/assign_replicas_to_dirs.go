package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// assignReplicasToDirs handles an AssignReplicasToDirs request, in which a broker reports the log
// directories of its replicas. A replica is then online if its new directory is online, and offline
// otherwise.
//
// The request fails with UNSUPPORTED_VERSION before metadata.version 3.7-IV2, or with
// STALE_BROKER_EPOCH. A partition fails with UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION,
// NOT_LEADER_OR_FOLLOWER, or INVALID_REQUEST if it is repeated. Source: KIP-858.
func assignReplicasToDirs(v View, _ *kafka.Caller, q *kmsg.AssignReplicasToDirsRequest) (
	[]record.Record, *kmsg.AssignReplicasToDirsResponse) {
	response := q.ResponseKind().(*kmsg.AssignReplicasToDirsResponse)
	a := dirAssignment{view: v, broker: v.Image.Broker(kafka.BrokerID(q.BrokerID)),
		seen: map[kafka.TopicPartition]bool{}}
	if !TracksDirectories(v.Image) {
		response.ErrorCode = int16(kafka.ErrUnsupportedVersion)
		return nil, response
	}
	if a.broker == nil || a.broker.Epoch != kafka.BrokerEpoch(q.BrokerEpoch) {
		response.ErrorCode = int16(kafka.ErrStaleBrokerEpoch)
		return nil, response
	}
	for _, dir := range q.Directories {
		dirResult := kmsg.AssignReplicasToDirsResponseDirectory{ID: dir.ID}
		for _, topic := range dir.Topics {
			result := kmsg.AssignReplicasToDirsResponseDirectoryTopic{TopicID: topic.TopicID}
			for _, p := range topic.Partitions {
				id := kafka.TopicPartition{Topic: topic.TopicID, Partition: kafka.Partition(p.Partition)}
				result.Partitions = append(result.Partitions,
					kmsg.AssignReplicasToDirsResponseDirectoryTopicPartition{Partition: p.Partition,
						ErrorCode: int16(a.assign(id, dir.ID))})
			}
			dirResult.Topics = append(dirResult.Topics, result)
		}
		response.Directories = append(response.Directories, dirResult)
	}
	return a.records, response
}

// dirAssignment is the state of one request.
type dirAssignment struct {
	view    View
	broker  *image.Broker
	seen    map[kafka.TopicPartition]bool
	records []record.Record
}

func (a *dirAssignment) assign(id kafka.TopicPartition, dir record.UUID) kafka.ErrorCode {
	v, broker := a.view, a.broker.ID
	topic, old := v.Image.TopicByID(id.Topic), v.Image.Partition(id)
	switch {
	case topic == nil:
		return kafka.ErrUnknownTopicID
	case old == nil:
		return kafka.ErrUnknownTopicOrPartition
	case !slices.Contains(old.Replicas, broker):
		return kafka.ErrNotLeaderOrFollower
	case a.seen[id]:
		return kafka.ErrInvalidRequest
	case len(a.records) == recordsPerRequestMax:
		return kafka.ErrRequestTimedOut
	}
	if a.seen[id] = true; old.Directory(broker) == dir {
		return kafka.None
	}
	c := v.changeOf(id.Topic, id.Partition, old)
	c.directories = make([]record.UUID, len(old.Replicas))
	copy(c.directories, old.Directories)
	c.directories[slices.Index(old.Replicas, broker)] = dir
	if c.unclean = v.unclean(topic); !a.broker.HasOnlineDir(dir) {
		c.disqualify(broker)
	}
	if change := c.record(); change != nil {
		a.records = append(a.records, change)
	}
	return kafka.None
}
