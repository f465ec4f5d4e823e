package walltime

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// LeaderTimeRequest returns the request with which any implementation reveals the time of its
// quorum leader: the leader reports that as its own last fetch (KIP-836).
func LeaderTimeRequest() *kmsg.DescribeQuorumRequest {
	q := kmsg.NewPtrDescribeQuorumRequest()
	q.Version = 1
	q.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	return q
}

// LeaderTime returns the time in a response to LeaderTimeRequest, if it has one.
func LeaderTime(response kmsg.Response) (kafka.Timestamp, bool) {
	r, _ := response.(*kmsg.DescribeQuorumResponse)
	if r == nil || len(r.Topics) == 0 || len(r.Topics[0].Partitions) == 0 {
		return 0, false
	}
	p := &r.Topics[0].Partitions[0]
	for _, voter := range p.CurrentVoters {
		if p.ErrorCode == 0 && voter.ReplicaID == p.LeaderID && voter.LastFetchTimestamp > 0 {
			return kafka.Timestamp(voter.LastFetchTimestamp), true
		}
	}
	return 0, false
}
