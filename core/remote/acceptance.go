package remote

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/wiretag"
)

// AcceptanceElection is the election type of an ElectLeaders request whose topics have an
// Acceptance. Apache Kafka rejects it.
const AcceptanceElection = 100

// Acceptance makes the controller record losses of a topic. A partition that has lost its tail also
// gets a leader, which recovers it from the bucket.
type Acceptance struct {
	Topic  ID             `json:"topic"`
	Losses []AcceptedLoss `json:"losses"`
}

// AcceptedLoss is a loss with the state in which the operator has seen its partition.
type AcceptedLoss struct {
	ancestry.Loss
	// LeaderEpoch must still be current if Tail is set. A replica that returns changes it.
	LeaderEpoch kafka.LeaderEpoch `json:"leader_epoch"`
}

// Request returns the request for the topic with a name.
func (a Acceptance) Request(name string) *kmsg.ElectLeadersRequest {
	topic := kmsg.ElectLeadersRequestTopic{Topic: name}
	for _, l := range a.Losses {
		topic.Partitions = append(topic.Partitions, l.Partition)
	}
	value, _ := json.Marshal(a) // it has only plain fields
	topic.UnknownTags.Set(wiretag.Acceptance, value)
	q := kmsg.NewPtrElectLeadersRequest()
	q.ElectionType = AcceptanceElection
	q.Topics = append(q.Topics, topic)
	return q
}

// ReadAcceptance returns the Acceptance of a request, if it has a well-formed one.
func ReadAcceptance(q *kmsg.ElectLeadersRequest) (a Acceptance, ok bool) {
	if q.ElectionType != AcceptanceElection || len(q.Topics) != 1 {
		return a, false
	}
	value, _ := wiretag.Read(&q.Topics[0].UnknownTags, wiretag.Acceptance)
	err := json.Unmarshal(value, &a)
	return a, err == nil && len(a.Losses) == len(q.Topics[0].Partitions)
}
