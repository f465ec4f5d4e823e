package groupfuzz

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/rpc"
)

// unexplained says what is wrong with an answer that speaks of an unknown error. Kafka has two
// reasons for one: what is to be written is more than a log takes, and an instance joins with an id
// of another member that is yet to join.
func (j *fuzzer) unexplained(asked kmsg.Request, answer kmsg.Response) string {
	if why := j.otherProtocols(asked, answer); why != "" {
		return why
	}
	_, joins := asked.(*kmsg.JoinGroupRequest)
	_, syncs := asked.(*kmsg.SyncGroupRequest) // who waits for its part is told what the leader is
	if joins || syncs || j.manner.heavy || len(asked.AppendTo(nil)) > j.Run.Shape.MessageBytesMax/8 {
		return ""
	}
	if rpc.HasCode(answer, func(code kafka.ErrorCode) bool {
		return code == kafka.ErrUnknownServerError
	}) {
		return fmt.Sprintf("%s returned UNKNOWN_SERVER_ERROR", kmsg.NameForKey(asked.Key()))
	}
	return ""
}

// otherProtocols says what is wrong if brokers that have classic groups alone take others for some.
func (j *fuzzer) otherProtocols(asked kmsg.Request, answer kmsg.Response) string {
	beat, beats := answer.(*kmsg.ConsumerGroupHeartbeatResponse)
	if !beats || !j.Run.Shape.ClassicOnly ||
		kafka.ErrorCode(beat.ErrorCode) == kafka.ErrUnsupportedVersion {
		return ""
	}
	return fmt.Sprintf("%s returned %v although the consumer protocol is disabled",
		kmsg.NameForKey(asked.Key()), kafka.ErrorCode(beat.ErrorCode))
}

// checkDivision looks whether two members of a group have a partition at the same time.
func (j *fuzzer) checkDivision(g *kmsg.ConsumerGroupDescribeResponseGroup) {
	has := map[kafka.TopicPartition]string{}
	for i := range g.Members {
		m := &g.Members[i]
		for _, part := range m.Assignment.TopicPartitions {
			for _, p := range part.Partitions {
				at := kafka.TopicPartition{Topic: part.TopicID, Partition: kafka.Partition(p)}
				if other, taken := has[at]; taken {
					j.Fail("group %s: %s and %s both own partition %d of %s", g.Group, other, m.MemberID, p,
						part.Topic)
				}
				has[at] = m.MemberID
			}
		}
	}
}
