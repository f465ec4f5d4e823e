package requests

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// outsider is the ID of a node that does not exist.
const outsider = 99

// restrain edits the requests that would legitimately break the cluster: an administrator may lock
// all clients out, and nodes trust what other nodes report about themselves.
func (g *generator) restrain(request kmsg.Request) {
	switch q := request.(type) {
	case *kmsg.AlterClientQuotasRequest:
		q.ValidateOnly = true
	case *kmsg.AlterConfigsRequest:
		q.ValidateOnly = q.ValidateOnly || slices.ContainsFunc(q.Resources,
			func(r kmsg.AlterConfigsRequestResource) bool { return isBroker(r.ResourceType) })
	case *kmsg.IncrementalAlterConfigsRequest:
		q.ValidateOnly = q.ValidateOnly || slices.ContainsFunc(q.Resources,
			func(r kmsg.IncrementalAlterConfigsRequestResource) bool { return isBroker(r.ResourceType) })
	case *kmsg.UnregisterBrokerRequest:
		q.BrokerID = outsider
	case *kmsg.UnregisterControllerRequest:
		q.ControllerID = outsider
	case *kmsg.FetchRequest:
		q.ReplicaID, q.ReplicaState.ID = notANode(q.ReplicaID), notANode(q.ReplicaState.ID)
	case *kmsg.FetchSnapshotRequest:
		q.ReplicaID = notANode(q.ReplicaID)
	case *kmsg.BrokerRegistrationRequest:
		q.BrokerID = outsider
	case *kmsg.BrokerHeartbeatRequest:
		q.BrokerID, q.WantFence = outsider, true
		q.BrokerEpoch = g.epochOf(outsider, q.BrokerEpoch)
	case *kmsg.AssignReplicasToDirsRequest:
		q.BrokerID, q.BrokerEpoch = outsider, g.epochOf(outsider, q.BrokerEpoch)
	case *kmsg.AllocateProducerIDsRequest:
		q.BrokerEpoch = g.epochOf(q.BrokerID, q.BrokerEpoch)
	case *kmsg.ControllerRegistrationRequest:
		q.ControllerID = outsider
	case *kmsg.UpdateRaftVoterRequest:
		q.VoterID = outsider
	case *kmsg.AlterPartitionRequest:
		g.restrainISRChange(q)
	default:
		restrainElection(request)
	}
}

func isBroker(kind kmsg.ConfigResourceType) bool { return kind == kmsg.ConfigResourceTypeBroker }

// notANode replaces the ID of a node that may exist.
func notANode(id int32) int32 {
	if id < 0 {
		return id
	}
	return outsider
}

// epochOf usually returns a broker's real epoch, and otherwise the given one.
func (g *generator) epochOf(id int32, other int64) int64 {
	if b := g.Run.NewestImage().Broker(kafka.BrokerID(id)); b != nil && !g.unusual() {
		return int64(b.Epoch)
	}
	return other
}

// restrainISRChange adds a member that no ISR may have.
func (g *generator) restrainISRChange(q *kmsg.AlterPartitionRequest) {
	q.BrokerEpoch = g.epochOf(q.BrokerID, q.BrokerEpoch)
	for _, topic := range q.Topics {
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			p.NewISR = append(p.NewISR, outsider)
			p.NewEpochISR = append(p.NewEpochISR,
				kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: outsider})
		}
	}
}

// restrainElection gives the messages of a quorum election an epoch before the first.
func restrainElection(request kmsg.Request) {
	switch q := request.(type) {
	case *kmsg.VoteRequest:
		for _, topic := range q.Topics {
			for i := range topic.Partitions {
				topic.Partitions[i].CandidateEpoch = -1
			}
		}
	case *kmsg.BeginQuorumEpochRequest:
		for _, topic := range q.Topics {
			for i := range topic.Partitions {
				topic.Partitions[i].LeaderEpoch = -1
			}
		}
	case *kmsg.EndQuorumEpochRequest:
		for _, topic := range q.Topics {
			for i := range topic.Partitions {
				topic.Partitions[i].LeaderEpoch = -1
			}
		}
	}
}
