package admin

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// QuorumState holds the leader, voters and replication progress of the metadata log.
type QuorumState = kmsg.DescribeQuorumResponseTopicPartition

func describeQuorumRequest() *kmsg.DescribeQuorumRequest {
	q := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	q.Topics = append(q.Topics, topic)
	return q
}

// DescribeQuorum returns the state of the controller quorum.
func DescribeQuorum(ctx context.Context, client *kgo.Client) (*QuorumState, error) {
	response, err := describeQuorumRequest().RequestWith(ctx, client)
	if err == nil && (len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1) {
		err = errors.New("the response does not include the metadata log")
	}
	if err != nil {
		return nil, wrap("describe the controller quorum", err)
	}
	return &response.Topics[0].Partitions[0], nil
}

// staleVoterMillis is how far a voter's last fetch may trail the most recent one in the quorum.
const staleVoterMillis = 5000

// StaleVoters returns the voters that are not fetching from the leader.
func StaleVoters(q *QuorumState) (ids []int32) {
	now := int64(0)
	for _, v := range q.CurrentVoters {
		now = max(now, v.LastFetchTimestamp)
	}
	for _, v := range q.CurrentVoters {
		if v.ReplicaID != q.LeaderID &&
			(now-v.LastFetchTimestamp > staleVoterMillis || v.LogEndOffset < 0) {
			ids = append(ids, v.ReplicaID)
		}
	}
	return ids
}
