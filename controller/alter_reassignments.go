package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
)

// reassignmentMessageBytesMax limits the total size of the error messages in one response. Beyond
// it, partitions get only an error code.
const reassignmentMessageBytesMax = 16 << 20

// AlterPartitionReassignments handles an AlterPartitionReassignments request, versions 0 to 1. In a
// cluster, old replicas are removed only after the new ones have caught up; see move. A standalone
// node cannot add replicas. It can only reorder those of a partition that it leads, or remove those
// on absent brokers, which a log directory from Apache Kafka may list.
//   - INVALID_REPLICA_ASSIGNMENT: the replicas are invalid or, on a standalone node, include a new
//     broker or exclude this one;
//   - INVALID_REPLICATION_FACTOR: the request changes the replication factor but forbids that (v1);
//   - NO_REASSIGNMENT_IN_PROGRESS: there is no reassignment to cancel;
//   - UNKNOWN_TOPIC_OR_PARTITION;
//   - REQUEST_TIMED_OUT: the timeout is not positive.
//
// Source: KIP-455; v1: KIP-860.
func AlterPartitionReassignments(v View, _ *kafka.Caller,
	request *kmsg.AlterPartitionAssignmentsRequest) (
	[]record.Record, *kmsg.AlterPartitionAssignmentsResponse) {
	response := request.ResponseKind().(*kmsg.AlterPartitionAssignmentsResponse)
	response.AllowReplicationFactorChange = request.AllowReplicationFactorChange
	var timedOut *fault
	if request.TimeoutMillis <= 0 {
		timedOut = &fault{code: kafka.ErrRequestTimedOut}
		response.ErrorCode = int16(timedOut.code)
	}
	if len(request.Topics) == 0 {
		response.ErrorMessage = new(string) // empty rather than null, as in Kafka
	}
	var records []record.Record
	changed := map[kafka.TopicPartition]bool{}
	messageBytes := 0
	for i := range request.Topics {
		requested := &request.Topics[i]
		topicResult := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		topicResult.Topic = requested.Topic
		topic := v.Image.Topic(requested.Topic)
		for _, p := range requested.Partitions {
			change, problem := (*record.PartitionChangeRecord)(nil), timedOut
			if problem == nil {
				change, problem = v.reassign(requested.Topic, topic, &p, request)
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
			result.ErrorCode, result.ErrorMessage = problem.fields()
			if result.ErrorMessage != nil {
				messageBytes += len(*result.ErrorMessage)
			}
			if messageBytes > reassignmentMessageBytesMax {
				result.ErrorMessage = nil
			}
			topicResult.Partitions = append(topicResult.Partitions, result)
		}
		response.Topics = append(response.Topics, topicResult)
	}
	return records, response
}

// reassign returns the change or the error for one partition. Both are nil if nothing changes.
func (v View) reassign(name string, topic *image.Topic,
	requested *kmsg.AlterPartitionAssignmentsRequestTopicPartition,
	request *kmsg.AlterPartitionAssignmentsRequest) (*record.PartitionChangeRecord, *fault) {
	if topic == nil {
		return nil, faultf(kafka.ErrUnknownTopicOrPartition, "Unable to find a topic named %s.", name)
	}
	id := kafka.Partition(requested.Partition)
	p := topic.Partition(id)
	if p == nil {
		return nil, faultf(kafka.ErrUnknownTopicOrPartition, "Unable to find partition %s:%d.", name,
			requested.Partition)
	}
	if requested.Replicas == nil {
		return v.cancelReassignment(topic.ID, id, p)
	}
	replicas := make([]kafka.BrokerID, len(requested.Replicas))
	for i, replica := range requested.Replicas {
		replicas[i] = kafka.BrokerID(replica)
	}
	if problem := v.checkTarget(request, p, replicas); problem != nil {
		return nil, problem
	}
	factor := len(targetReplicas(p))
	if healing.IsPlanned(request) {
		factor = len(p.Replicas) // a plan must not replace a reassignment that it has not seen
	}
	if len(replicas) != factor && request.Version >= 1 && !request.AllowReplicationFactorChange {
		return nil, faultf(kafka.ErrInvalidReplicationFactor,
			"The replication factor is changed from %d to %d", factor, len(replicas))
	}
	if v.Layers().Clustered() {
		return v.move(topic.ID, id, p, replicas), nil
	}
	if slices.Equal(replicas, p.Replicas) {
		return nil, nil
	}
	if problem := v.checkStandaloneAssignment(p, replicas); problem != nil {
		return nil, problem
	}
	return shrinkReplicas(p, record.NewPartitionChange(topic.ID, id), replicas), nil
}

// checkStandaloneAssignment rejects an assignment that requires replication to another node.
func (v View) checkStandaloneAssignment(p *image.Partition, replicas []kafka.BrokerID) *fault {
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

// shrinkReplicas fills in change for an assignment that only removes or reorders replicas. The
// leader must remain a replica.
func shrinkReplicas(p *image.Partition, change *record.PartitionChangeRecord,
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
