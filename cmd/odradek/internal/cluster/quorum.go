package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/kafka"
)

// quorumState is who votes, who leads, and how far each node has the metadata.
type quorumState = kmsg.DescribeQuorumResponseTopicPartition

func describeQuorumRequest() *kmsg.DescribeQuorumRequest {
	q := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = kafka.MetadataTopic
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	q.Topics = append(q.Topics, topic)
	return q
}

func describeQuorum(ctx context.Context, client *kgo.Client) (*quorumState, error) {
	answer, err := describeQuorumRequest().RequestWith(ctx, client)
	if err == nil && (len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1) {
		err = errors.New("the answer does not name the metadata log")
	}
	if err != nil {
		return nil, clierr.Wrap("ask who votes", err)
	}
	return &answer.Topics[0].Partitions[0], nil
}

// silentMillis is how much longer ago than the leader's present a voter has fetched that is gone.
const silentMillis = 5000

// silentVoters are those that do not fetch from the leader.
func silentVoters(q *quorumState) (ids []int32) {
	now := int64(0)
	for _, v := range q.CurrentVoters {
		now = max(now, v.LastFetchTimestamp)
	}
	for _, v := range q.CurrentVoters {
		if v.ReplicaID != q.LeaderID && (now-v.LastFetchTimestamp > silentMillis || v.LogEndOffset < 0) {
			ids = append(ids, v.ReplicaID)
		}
	}
	return ids
}

// quorumInWords names the controllers, and says whether one more of them may end.
func quorumInWords(q *quorumState) string {
	if q.ErrorCode != 0 || len(q.CurrentVoters) == 0 {
		return "Controllers: none is active."
	}
	voters := slices.Clone(q.CurrentVoters)
	slices.SortFunc(voters, func(a, b kmsg.DescribeQuorumResponseTopicPartitionReplicaState) int {
		return int(a.ReplicaID - b.ReplicaID)
	})
	var names []string
	up := len(voters)
	for _, v := range voters {
		name := fmt.Sprint(v.ReplicaID)
		switch {
		case v.ReplicaID == q.LeaderID:
			name += " (active)"
		case slices.Contains(silentVoters(q), v.ReplicaID):
			name += " (silent)"
			up--
		}
		names = append(names, name)
	}
	outlook := "any one of them may end"
	if up-1 <= len(voters)/2 {
		outlook = "if one more ends, nothing is elected, created or changed"
	}
	return fmt.Sprintf("Controllers: %s; %s.", strings.Join(names, ", "), outlook)
}
