package admin

import (
	"context"
	"errors"
	"slices"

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

// ActiveController returns the leader of the quorum, or -1 if it is unknown. named is the
// controller in a Metadata response, which is an arbitrary broker unless the cluster has ZooKeeper.
func ActiveController(ctx context.Context, client kmsg.Requestor, named int32) int32 {
	response, err := describeQuorum(ctx, client)
	switch {
	case err == nil:
		return response.Topics[0].Partitions[0].LeaderID
	case lacksQuorumAPI(ctx, client):
		return named
	}
	return -1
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

// FailedVoters returns the voters that are stale, or whose broker is down. A voter that has just
// stopped is not stale yet.
func (h *Health) FailedVoters() []int32 {
	q := h.Quorum.State
	ids := StaleVoters(q)
	for _, v := range q.CurrentVoters {
		if id := v.ReplicaID; id != q.LeaderID && h.isDown(id) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// isDown reports whether a node is a broker that is fenced or unreachable.
func (h *Health) isDown(id int32) bool { return h.Brokers[id] != nil && !h.Brokers[id].Up() }

// SpareVoters returns how many more voters can fail before the quorum loses its majority.
func (h *Health) SpareVoters() int {
	return max(0, (len(h.Quorum.State.CurrentVoters)-1)/2-len(h.FailedVoters()))
}
