package admin

import (
	"context"
	"errors"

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

// describeQuorum returns a response that has exactly one partition and no error.
func describeQuorum(ctx context.Context, client kmsg.Requestor,
	options ...func(*kmsg.DescribeQuorumRequest)) (*kmsg.DescribeQuorumResponse, error) {
	const op = "describe the controller quorum"
	q := describeQuorumRequest()
	for _, option := range options {
		option(q)
	}
	response, err := q.RequestWith(ctx, client)
	switch {
	case err != nil:
		return nil, wrap(op, err)
	case response.ErrorCode != 0:
		return nil, ResponseError(op, response.ErrorCode, response.ErrorMessage)
	case len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1:
		return nil, wrap(op, errors.New("the response does not include the metadata log"))
	}
	return response, ResponseError(op, response.Topics[0].Partitions[0].ErrorCode, nil)
}

// staleVoterMillis is how far a voter's last fetch may trail the most recent one in the quorum.
const staleVoterMillis = 5000

// leaderClock returns the leader's time when it sent the response, in Unix milliseconds. This is
// the latest LastFetchTimestamp, because the leader reports the current time as its own last fetch.
func leaderClock(q *QuorumState) (now int64) {
	for _, v := range q.CurrentVoters {
		now = max(now, v.LastFetchTimestamp)
	}
	return now
}

// StaleVoters returns the voters that are not fetching from the leader.
func StaleVoters(q *QuorumState) (ids []int32) {
	now := leaderClock(q)
	for _, v := range q.CurrentVoters {
		if v.ReplicaID != q.LeaderID &&
			(now-v.LastFetchTimestamp > staleVoterMillis || v.LogEndOffset < 0) {
			ids = append(ids, v.ReplicaID)
		}
	}
	return ids
}

// SpareVoters returns how many more voters can fail before the quorum loses its majority.
func SpareVoters(q *QuorumState) int {
	return max(0, (len(q.CurrentVoters)-1)/2-len(StaleVoters(q)))
}
