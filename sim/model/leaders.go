package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// electLeaders returns ELECTION_NOT_NEEDED for each existing partition, because there is only one
// broker. A null topic list requests all partitions. The response then reports only partitions that
// need an election, so it lists every topic without partitions.
func (k *Kafka) electLeaders(x *Exchange, q *kmsg.ElectLeadersRequest) kmsg.Response {
	response := kmsg.NewPtrElectLeadersResponse()
	var err *apiError
	switch {
	case q.Version >= 1 && q.ElectionType != 0 && q.ElectionType != 1:
		err = errorf(kafka.ErrInvalidRequest, "Unknown election type %d", q.ElectionType)
	case q.TimeoutMillis <= 0:
		err = codeError(kafka.ErrRequestTimedOut)
	}
	response.ErrorCode, _ = err.fields()
	if q.Topics == nil {
		if err == nil {
			response.Topics = k.namesOfAll(x)
		}
		return response
	}
	for _, requested := range q.Topics {
		one := kmsg.NewElectLeadersResponseTopic()
		one.Topic = requested.Topic
		t := k.topic(requested.Topic)
		for _, number := range requested.Partitions {
			reason := err
			switch {
			case err != nil:
			case t == nil:
				reason = errorf(kafka.ErrUnknownTopicOrPartition, "No such topic as %s", requested.Topic)
			case t.partition(number) == nil:
				reason = errorf(kafka.ErrUnknownTopicOrPartition, "No such partition as %s-%d", t.Name, number)
			default:
				reason = errorf(kafka.ErrElectionNotNeeded, "Leader election not needed for topic partition.")
			}
			p := kmsg.NewElectLeadersResponseTopicPartition()
			p.Partition = number
			p.ErrorCode, p.ErrorMessage = reason.fields()
			one.Partitions = append(one.Partitions, p)
		}
		response.Topics = append(response.Topics, one)
	}
	return response
}

func (k *Kafka) namesOfAll(x *Exchange) []kmsg.ElectLeadersResponseTopic {
	var own []kmsg.ElectLeadersResponseTopic
	for _, t := range k.topicsByName() {
		one := kmsg.NewElectLeadersResponseTopic()
		one.Topic = t.Name
		own = append(own, one)
	}
	seen, _ := x.Seen.(*kmsg.ElectLeadersResponse)
	if seen == nil {
		return own
	}
	return amongOthers(seen.Topics, own,
		func(t *kmsg.ElectLeadersResponseTopic) bool { return k.Owns(t.Topic) })
}

// alterReassignments validates reassignments. With one broker a partition can only stay where it
// is, and a cancellation (a null replica list) always fails, because no reassignment is in
// progress.
func (k *Kafka) alterReassignments(q *kmsg.AlterPartitionAssignmentsRequest) kmsg.Response {
	response := kmsg.NewPtrAlterPartitionAssignmentsResponse()
	response.AllowReplicationFactorChange = q.AllowReplicationFactorChange
	if q.TimeoutMillis <= 0 {
		response.ErrorCode = int16(kafka.ErrRequestTimedOut)
	}
	if len(q.Topics) == 0 {
		response.ErrorMessage = new(string) // empty, not null
	}
	for _, requested := range q.Topics {
		one := kmsg.NewAlterPartitionAssignmentsResponseTopic()
		one.Topic = requested.Topic
		for i := range requested.Partitions {
			p := kmsg.NewAlterPartitionAssignmentsResponseTopicPartition()
			p.Partition = requested.Partitions[i].Partition
			err := codeError(kafka.ErrRequestTimedOut)
			if q.TimeoutMillis > 0 {
				err = k.validateReassignment(requested.Topic, &requested.Partitions[i])
			}
			p.ErrorCode, p.ErrorMessage = err.fields()
			one.Partitions = append(one.Partitions, p)
		}
		response.Topics = append(response.Topics, one)
	}
	return response
}

func (k *Kafka) validateReassignment(name string,
	requested *kmsg.AlterPartitionAssignmentsRequestTopicPartition) *apiError {
	t := k.topic(name)
	switch {
	case t == nil:
		return errorf(kafka.ErrUnknownTopicOrPartition, "Unable to find a topic named %s.", name)
	case t.partition(requested.Partition) == nil:
		return errorf(kafka.ErrUnknownTopicOrPartition, "Unable to find partition %s:%d.", name,
			requested.Partition)
	case requested.Replicas == nil:
		return codeError(kafka.ErrNoReassignmentInProgress)
	}
	return k.validateReplicas(requested.Replicas)
}

// listReassignments returns an empty list, because no reassignment is ever in progress.
func (k *Kafka) listReassignments() kmsg.Response {
	return kmsg.NewPtrListPartitionReassignmentsResponse()
}
