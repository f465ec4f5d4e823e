package admin

import (
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// QuorumState is who votes, who leads, and how far each node has the metadata.
type QuorumState = kmsg.DescribeQuorumResponseTopicPartition

func describeQuorumRequest() *kmsg.DescribeQuorumRequest {
	q := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	q.Topics = append(q.Topics, topic)
	return q
}

func DescribeQuorum(ctx context.Context, client *kgo.Client) (*QuorumState, error) {
	answer, err := describeQuorumRequest().RequestWith(ctx, client)
	if err == nil && (len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1) {
		err = errors.New("the answer does not name the metadata log")
	}
	if err != nil {
		return nil, wrap("ask who votes", err)
	}
	return &answer.Topics[0].Partitions[0], nil
}

// staleVoterMillis is how much longer ago than the leader's present a voter has fetched that is gone.
const staleVoterMillis = 5000

// StaleVoters are those that do not fetch from the leader.
func StaleVoters(q *QuorumState) (ids []int32) {
	now := int64(0)
	for _, v := range q.CurrentVoters {
		now = max(now, v.LastFetchTimestamp)
	}
	for _, v := range q.CurrentVoters {
		if v.ReplicaID != q.LeaderID && (now-v.LastFetchTimestamp > staleVoterMillis || v.LogEndOffset < 0) {
			ids = append(ids, v.ReplicaID)
		}
	}
	return ids
}
