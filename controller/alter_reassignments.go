package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// reassignmentMessageBytesMax bounds the messages of one answer, as electionMessageBytesMax.
const reassignmentMessageBytesMax = 16 << 20

// AlterPartitionReassignments decides an AlterPartitionReassignments request, versions 0 to 1. The
// brokers of a cluster copy what they are to have, and only then those that are to lose it do: see
// move. A node that is its cluster copies no partition to another: one that it leads stays where it
// is, and may lose replicas on brokers that are gone. Such ones are in a directory that was Apache
// Kafka's.
//
//   - INVALID_REPLICA_ASSIGNMENT: replicas that cannot be, and those that would have to be
//     copied or to go on without this node;
//   - INVALID_REPLICATION_FACTOR: another number of replicas, where that is not allowed (v1);
//   - NO_REASSIGNMENT_IN_PROGRESS: null, which ends a reassignment;
//   - UNKNOWN_TOPIC_OR_PARTITION, REQUEST_TIMED_OUT for a request whose time was over before
//     it began.
//
// Source: KIP-455; v1: KIP-860.
func AlterPartitionReassignments(v View, _ *kafka.Caller,
	request *kmsg.AlterPartitionAssignmentsRequest) (
	[]record.Record, *kmsg.AlterPartitionAssignmentsResponse) {
	response := request.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	response.AllowReplicationFactorChange = request.AllowReplicationFactorChange
	var late *fault
	if request.TimeoutMillis <= 0 {
		late = &fault{code: kafka.ErrRequestTimedOut}
		response.ErrorCode = int16(late.code)
	}
	if len(request.Topics) == 0 {
		response.ErrorMessage = new(string) // empty, as Kafka's is
	}
	var records []record.Record
	changed := map[kafka.TopicPartition]bool{}
	messageBytes := 0
	for i := range request.Topics {
		asked := &request.Topics[i]
		answer := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		answer.Topic = asked.Topic
		topic := v.Image.Topic(asked.Topic)
		for _, p := range asked.Partitions {
			change, problem := (*record.PartitionChangeRecord)(nil), late
			if problem == nil {
				change, problem = v.reassign(asked.Topic, topic, &p, request)
			}
			if change != nil {
				id := kafka.TopicPartition{Topic: topic.ID, Partition: change.PartitionID}
				if changed[id] {
					problem = faultf(kafka.ErrInvalidRequest, "The partition is listed twice in the request.")
				} else {
					changed[id] = true
					records = append(records, change)
				}
			}
			result := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			result.Partition = p.Partition
			result.ErrorCode, result.ErrorMessage = problem.answer()
			if result.ErrorMessage != nil {
				messageBytes += len(*result.ErrorMessage)
			}
			if messageBytes > reassignmentMessageBytesMax {
				result.ErrorMessage = nil
			}
			answer.Partitions = append(answer.Partitions, result)
		}
		response.Topics = append(response.Topics, answer)
	}
	return records, response
}

// reassign decides what becomes of one partition: a change, nothing, or a refusal.
func (v View) reassign(name string, topic *image.Topic,
	asked *kmsg.AlterPartitionAssignmentsRequestTopicPartition,
	request *kmsg.AlterPartitionAssignmentsRequest) (*record.PartitionChangeRecord, *fault) {
	if topic == nil {
		return nil, faultf(kafka.ErrUnknownTopicOrPartition, "Unable to find a topic named %s.", name)
	}
	id := kafka.Partition(asked.Partition)
	p := topic.Partition(id)
	if p == nil {
		return nil, faultf(kafka.ErrUnknownTopicOrPartition, "Unable to find partition %s:%d.", name,
			asked.Partition)
	}
	if asked.Replicas == nil {
		return v.cancelReassignment(topic.ID, id, p)
	}
	replicas := make([]kafka.BrokerID, len(asked.Replicas))
	for i, replica := range asked.Replicas {
		replicas[i] = kafka.BrokerID(replica)
	}
	if problem := checkAssignment(v.Image, replicas, 0); problem != nil {
		return nil, problem
	}
	if len(replicas) != len(p.Replicas) && request.Version >= 1 &&
		!request.AllowReplicationFactorChange {
		return nil, faultf(kafka.ErrInvalidReplicationFactor,
			"The replication factor is changed from %d to %d", len(p.Replicas), len(replicas))
	}
	if v.Layers().Clustered() {
		return v.move(topic.ID, id, p, replicas), nil
	}
	if slices.Equal(replicas, p.Replicas) {
		return nil, nil
	}
	if problem := v.checkStays(p, replicas); problem != nil {
		return nil, problem
	}
	return moved(p, record.NewPartitionChange(topic.ID, id), replicas), nil
}

// checkStays refuses replicas that would have to be copied from one node to another.
func (v View) checkStays(p *image.Partition, replicas []kafka.BrokerID) *fault {
	const code = kafka.ErrInvalidReplicaAssignment
	for _, id := range replicas {
		if !slices.Contains(p.Replicas, id) {
			return faultf(code, "Cannot add a replica on broker %d: this is a single-node cluster.",
				id)
		}
	}
	if p.Leader != v.NodeID || !slices.Contains(replicas, v.NodeID) {
		return faultf(code, "Broker %d must be the partition's leader and remain a replica: this is a"+
			" single-node cluster.", v.NodeID)
	}
	return nil
}

// moved fills in what changes when a partition has fewer replicas, or the same in another
// order. Its leader is among them.
func moved(p *image.Partition, change *record.PartitionChangeRecord,
	replicas []kafka.BrokerID) *record.PartitionChangeRecord {
	among := func(ids []kafka.BrokerID) []kafka.BrokerID {
		return slices.DeleteFunc(append([]kafka.BrokerID{}, ids...),
			func(id kafka.BrokerID) bool { return !slices.Contains(replicas, id) })
	}
	change.Replicas, change.ISR = replicas, among(p.ISR)
	if len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
		change.AddingReplicas, change.RemovingReplicas = []kafka.BrokerID{}, []kafka.BrokerID{}
	}
	if p.ELR != nil || p.LastKnownELR != nil {
		change.ELR, change.LastKnownELR = among(p.ELR), among(p.LastKnownELR)
	}
	if len(p.Directories) == len(p.Replicas) {
		change.Directories = make([]record.UUID, len(replicas))
		for i, id := range replicas {
			change.Directories[i] = p.Directories[slices.Index(p.Replicas, id)]
		}
	}
	return change
}
