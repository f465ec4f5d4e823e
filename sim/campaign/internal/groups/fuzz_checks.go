package groups

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
)

// unexplained describes an unjustified UNKNOWN_SERVER_ERROR, or returns "". Kafka returns that
// error in two cases: the group's records exceed the log's size limit, or a static member joins
// with the ID of a pending member.
func (f *fuzzer) unexplained(sent kmsg.Request, response kmsg.Response) string {
	if problem := f.disabledProtocolProblem(sent, response); problem != "" {
		return problem
	}
	_, joins := sent.(*kmsg.JoinGroupRequest)
	// Exempt SyncGroup too: a follower's request fails if the group leader's request exceeded the
	// limit.
	_, syncs := sent.(*kmsg.SyncGroupRequest)
	if joins || syncs || f.profile.heavy || len(sent.AppendTo(nil)) > f.Run.Shape.MessageBytesMax/8 {
		return ""
	}
	if harness.HasError(response, kafka.ErrUnknownServerError) {
		return fmt.Sprintf("%s returned UNKNOWN_SERVER_ERROR", kmsg.NameForKey(sent.Key()))
	}
	return ""
}

// disabledProtocolProblem describes a wrong response from a broker whose consumer protocol is
// disabled.
func (f *fuzzer) disabledProtocolProblem(sent kmsg.Request, response kmsg.Response) string {
	beat, beats := response.(*kmsg.ConsumerGroupHeartbeatResponse)
	if !beats || !f.Run.Shape.ClassicOnly ||
		kafka.ErrorCode(beat.ErrorCode) == kafka.ErrUnsupportedVersion {
		return ""
	}
	return fmt.Sprintf("%s returned %v although the consumer protocol is disabled",
		kmsg.NameForKey(sent.Key()), kafka.ErrorCode(beat.ErrorCode))
}

// checkOwnership checks that no partition has two owners.
func (f *fuzzer) checkOwnership(g *kmsg.ConsumerGroupDescribeResponseGroup) {
	has := map[kafka.TopicPartition]string{}
	for i := range g.Members {
		m := &g.Members[i]
		for _, part := range m.Assignment.TopicPartitions {
			for _, p := range part.Partitions {
				at := kafka.TopicPartition{Topic: part.TopicID, Partition: kafka.Partition(p)}
				if other, taken := has[at]; taken {
					f.Fail("group %s: %s and %s both own partition %d of %s", g.Group, other, m.MemberID, p,
						part.Topic)
				}
				has[at] = m.MemberID
			}
		}
	}
}
