package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// registrationBytesMax bounds a registration, whose record has to fit into one metadata batch.
const registrationBytesMax = 1 << 20

// withPeerValidation wraps decisions so that they reject malformed requests from other nodes with
// INVALID_REQUEST. A correct node never sends such a request.
func withPeerValidation(decisions []Decision) []Decision {
	for i, d := range decisions {
		decisions[i].Decide = func(v View, caller *kafka.Caller, q kmsg.Request) (
			[]record.Record, kmsg.Response) {
			if !isWellFormed(q) {
				return nil, Reject(q, kafka.ErrInvalidRequest)
			}
			return d.Decide(v, caller, q)
		}
	}
	return decisions
}

func isWellFormed(request kmsg.Request) bool {
	switch q := request.(type) {
	case *kmsg.BrokerRegistrationRequest:
		return q.BrokerID >= 0 && len(q.AppendTo(nil)) <= registrationBytesMax
	case *kmsg.ControllerRegistrationRequest:
		return q.ControllerID >= 0 && len(q.AppendTo(nil)) <= registrationBytesMax
	case *kmsg.AlterPartitionRequest:
		// Reject duplicate partitions. Two changes based on the same state could leave the leader outside
		// the ISR.
		seen := map[kafka.TopicPartition]bool{}
		for _, topic := range q.Topics {
			for i := range topic.Partitions {
				id := kafka.TopicPartition{Topic: topic.TopicID,
					Partition: kafka.Partition(topic.Partitions[i].Partition)}
				if seen[id] {
					return false
				}
				seen[id] = true
			}
		}
	}
	return true
}
