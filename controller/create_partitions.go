package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// CreatePartitions handles a CreatePartitions request, versions 0 to 3.
//
// A partition count can only increase. Each topic succeeds or fails with
// UNKNOWN_TOPIC_OR_PARTITION, INVALID_PARTITIONS, INVALID_REPLICA_ASSIGNMENT,
// INVALID_REPLICATION_FACTOR, POLICY_VIOLATION, or INVALID_REQUEST if it is a duplicate. New
// partitions get the replication factor of partition 0. With validate_only the response is the
// same, but there are no records.
//
// Results are in request order, with duplicates last. Too many new partitions in total fail the
// whole request with POLICY_VIOLATION.
func CreatePartitions(v View, _ *kafka.Caller,
	request *kmsg.CreatePartitionsRequest) ([]record.Record, *kmsg.CreatePartitionsResponse) {
	response := request.ResponseKind().(*kmsg.CreatePartitionsResponse)
	names := newNames(len(request.Topics))
	for i := range request.Topics {
		names.add(request.Topics[i].Topic)
	}
	addResult := func(name string, problem *fault) {
		result := kmsg.NewCreatePartitionsResponseTopic()
		result.Topic = name
		result.ErrorCode, result.ErrorMessage = problem.fields()
		response.Topics = append(response.Topics, result)
	}
	if problem := v.checkGrowth(request, names); problem != nil {
		for i := range request.Topics {
			addResult(request.Topics[i].Topic, problem)
		}
		return nil, response
	}
	g := partitionCreation{view: v, placer: newPlacer(v)}
	for i := range request.Topics {
		if topic := &request.Topics[i]; !names.isDuplicate(topic.Topic) {
			addResult(topic.Topic, g.grow(topic))
		}
	}
	for _, name := range names.duplicates() {
		addResult(name, faultf(kafka.ErrInvalidRequest, "Duplicate topic name."))
	}
	if request.ValidateOnly {
		return nil, response
	}
	return g.records, response
}

// checkGrowth rejects a request that adds too many partitions.
func (v View) checkGrowth(request *kmsg.CreatePartitionsRequest, names *names) *fault {
	additional := 0
	for _, requested := range request.Topics {
		if topic := v.Image.Topic(requested.Topic); topic != nil && !names.isDuplicate(topic.Name) {
			additional += max(0, int(requested.Count)-topic.PartitionCount())
		}
		if additional > partitionsPerRequestMax {
			return faultf(kafka.ErrPolicyViolation,
				"Excessively large number of additional partitions per request.")
		}
	}
	return nil
}

// partitionCreation is the state of one CreatePartitions request.
type partitionCreation struct {
	view    View
	placer  *placer
	records []record.Record
}

// grow adds partitions to one topic.
func (c *partitionCreation) grow(request *kmsg.CreatePartitionsRequestTopic) *fault {
	topic := c.view.Image.Topic(request.Topic)
	if topic == nil || topic.PartitionCount() == 0 {
		return &fault{code: kafka.ErrUnknownTopicOrPartition}
	}
	count := topic.PartitionCount()
	additional := int(request.Count) - count
	switch {
	case additional == 0:
		return faultf(kafka.ErrInvalidPartitions, "Topic already has %d partition(s).", count)
	case additional < 0:
		return faultf(kafka.ErrInvalidPartitions, "The topic %s currently has %d partition(s); %d"+
			" would not be an increase.", topic.Name, count, request.Count)
	case request.Assignment != nil && len(request.Assignment) != additional:
		return faultf(kafka.ErrInvalidReplicaAssignment, "Attempted to add %d additional"+
			" partition(s), but only %d assignment(s) were specified.", additional,
			len(request.Assignment))
	case int(request.Count) > partitionsPerTopicMax: //sim:unreached requires 90,000 partitions
		return faultf(kafka.ErrPolicyViolation, "A topic cannot have more than %d partitions.",
			partitionsPerTopicMax)
	//sim:unreached requires 190,000 partitions
	case c.view.Image.PartitionCount()+len(c.records)+additional > partitionsMax:
		return faultf(kafka.ErrPolicyViolation, "The cluster has %d partitions; adding %d would exceed"+
			" the limit of %d.", c.view.Image.PartitionCount()+len(c.records), additional,
			partitionsMax)
	}
	assignments, problem := c.assign(request, count, additional,
		len(targetReplicas(topic.Partition(0))))
	if problem != nil {
		return problem
	}
	if problem := c.view.Mutations.charge(additional); problem != nil {
		return problem
	}
	for i, replicas := range assignments {
		c.records = append(c.records, newPartition(c.view, topic.ID,
			kafka.Partition(count+i), replicas, initialISR(c.view.Image, replicas)))
	}
	return nil
}

// assign returns the replicas of each new partition.
func (c *partitionCreation) assign(request *kmsg.CreatePartitionsRequestTopic,
	first, additional, replicationFactor int) ([][]kafka.BrokerID, *fault) {
	if request.Assignment == nil {
		if problem := c.placer.check(replicationFactor); problem != nil {
			return nil, problem
		}
		existing := c.view.Image.Topic(request.Topic).Partitions()
		return c.placer.place(existing, additional, replicationFactor), nil
	}
	assignments := make([][]kafka.BrokerID, additional)
	for i := range assignments {
		assignments[i] = brokerIDs(request.Assignment[i].Replicas)
		problem := c.view.checkAssignment(assignments[i], replicationFactor)
		if problem != nil {
			return nil, problem
		}
		if len(initialISR(c.view.Image, assignments[i])) == 0 {
			return nil, faultf(kafka.ErrInvalidReplicaAssignment, "All brokers specified in the manual"+
				" partition assignment for partition %d are fenced or in controlled shutdown.", first+i)
		}
	}
	return assignments, nil
}
