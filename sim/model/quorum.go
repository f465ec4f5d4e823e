package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeQuorum describes the metadata log, with this broker as leader and only voter. Its high
// watermark and leader epoch never decrease. If the request names any other partition, all
// partitions are reported as unknown.
func (k *Kafka) describeQuorum(x *Exchange, q *kmsg.DescribeQuorumRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeQuorumResponse()
	response.ErrorMessage = new(string) // empty, not null
	isLog := len(q.Topics) == 1 && q.Topics[0].Topic == kafka.MetadataTopic &&
		len(q.Topics[0].Partitions) == 1 && q.Topics[0].Partitions[0].Partition == 0
	if isLog {
		node := kmsg.NewDescribeQuorumResponseNode()
		node.NodeID = int32(k.Broker.ID)
		if seen, ok := x.Seen.(*kmsg.DescribeQuorumResponse); ok && k.Broker.Apache &&
			len(seen.Nodes) == 1 {
			// Apache Kafka lists its controller listener; Odradek has none
			node.Listeners = seen.Nodes[0].Listeners
		}
		response.Nodes = append(response.Nodes, node)
	}
	for _, requested := range q.Topics {
		one := kmsg.NewDescribeQuorumResponseTopic()
		one.Topic = requested.Topic
		for _, p := range requested.Partitions {
			partition := kmsg.NewDescribeQuorumResponseTopicPartition()
			partition.Partition, partition.ErrorMessage = p.Partition, new(string)
			if isLog {
				k.describeMetadataLog(x, &partition)
			} else {
				partition.ErrorCode, partition.ErrorMessage = errorf(kafka.ErrUnknownTopicOrPartition,
					notHosted).fields()
			}
			one.Partitions = append(one.Partitions, partition)
		}
		response.Topics = append(response.Topics, one)
	}
	return response
}

func (k *Kafka) describeMetadataLog(x *Exchange, log *kmsg.DescribeQuorumResponseTopicPartition) {
	log.LeaderID = int32(k.Broker.ID)
	voter := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	voter.ReplicaID = log.LeaderID
	seen, ok := x.Seen.(*kmsg.DescribeQuorumResponse)
	if ok && len(seen.Topics) == 1 && len(seen.Topics[0].Partitions) == 1 &&
		len(seen.Topics[0].Partitions[0].CurrentVoters) == 1 {
		observed := &seen.Topics[0].Partitions[0]
		k.Broker.MetadataEpoch = max(k.Broker.MetadataEpoch, observed.LeaderEpoch)
		k.Broker.MetadataEnd = max(k.Broker.MetadataEnd, observed.HighWatermark)
		voter.LogEndOffset = max(observed.CurrentVoters[0].LogEndOffset, k.Broker.MetadataEnd)
		voter.LastFetchTimestamp = observed.CurrentVoters[0].LastFetchTimestamp
		voter.LastCaughtUpTimestamp = observed.CurrentVoters[0].LastCaughtUpTimestamp
	}
	log.LeaderEpoch, log.HighWatermark = k.Broker.MetadataEpoch, k.Broker.MetadataEnd
	log.CurrentVoters = []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{voter}
}
