package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// createPartitions adds partitions to the requested topics. Each topic succeeds or fails
// independently. The partition count can only increase. A topic listed twice gets one error, at the
// end of the response.
func (k *Kafka) createPartitions(q *kmsg.CreatePartitionsRequest) kmsg.Response {
	response := kmsg.NewPtrCreatePartitionsResponse()
	add := func(name string, err *apiError) {
		one := kmsg.NewCreatePartitionsResponseTopic()
		one.Topic = name
		one.ErrorCode, one.ErrorMessage = err.fields()
		response.Topics = append(response.Topics, one)
	}
	var names []string
	for _, requested := range q.Topics {
		names = append(names, requested.Topic)
	}
	twice := repeated(names)
	more := 0 // partitions that the request asks for
	for _, requested := range q.Topics {
		if t := k.topic(requested.Topic); t != nil && !slices.Contains(twice, requested.Topic) {
			more += max(0, int(requested.Count)-len(t.Partitions))
		}
	}
	if more > partitionsPerRequestMax {
		for _, name := range names {
			add(name, errorf(kafka.ErrPolicyViolation,
				"Excessively large number of additional partitions per request."))
		}
		return response
	}
	for i := range q.Topics {
		requested := &q.Topics[i]
		if slices.Contains(twice, requested.Topic) {
			continue
		}
		t := k.topic(requested.Topic)
		err := k.validateGrowth(t, requested)
		add(requested.Topic, err)
		if err == nil && !q.ValidateOnly {
			t.grow(int(requested.Count))
		}
	}
	for _, name := range twice {
		add(name, errorf(kafka.ErrInvalidRequest, "Duplicate topic name."))
	}
	return response
}

// validateGrowth checks a topic's new partition count and assignments.
func (k *Kafka) validateGrowth(t *Topic, requested *kmsg.CreatePartitionsRequestTopic) *apiError {
	if t == nil {
		return codeError(kafka.ErrUnknownTopicOrPartition)
	}
	count := len(t.Partitions)
	more := int(requested.Count) - count
	switch {
	case more == 0:
		return errorf(kafka.ErrInvalidPartitions, "Topic already has %d partition(s).", count)
	case more < 0:
		return errorf(kafka.ErrInvalidPartitions, "The topic %s currently has %d partition(s); %d would "+
			"not be an increase.", t.Name, count, requested.Count)
	case requested.Assignment != nil && len(requested.Assignment) != more:
		return errorf(kafka.ErrInvalidReplicaAssignment, "Attempted to add %d additional partition(s), "+
			"but only %d assignment(s) were specified.", more, len(requested.Assignment))
	}
	for _, a := range requested.Assignment {
		if err := k.validateReplicas(a.Replicas); err != nil {
			return err
		}
	}
	return nil
}
