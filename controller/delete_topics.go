package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// DeleteTopics handles a DeleteTopics request, versions 1 to 6.
//
// Each topic is deleted or fails with UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID or
// INVALID_REQUEST. If delete.topic.enable is off, all topics get TOPIC_DELETION_DISABLED
// (INVALID_REQUEST before v3).
//   - v5: the response has error messages.
//   - v6: a topic is identified by either name or ID (KIP-516).
//
// Kafka shuffles the results so that their order does not reveal unauthorized topics. Here they are
// in request order, with duplicates last.
//
// Each topic produces one RemoveTopicRecord, which also removes its configuration.
func DeleteTopics(v View, _ *kafka.Caller,
	request *kmsg.DeleteTopicsRequest) ([]record.Record, *kmsg.DeleteTopicsResponse) {
	response := request.ResponseKind().(*kmsg.DeleteTopicsResponse)
	wanted := topicsToDelete(request)
	d := topicDeletion{view: v, names: newNames(len(wanted)), ids: newNames(len(wanted))}
	if !v.enabled(config.DeleteTopicEnable) {
		for _, topic := range wanted {
			response.Topics = append(response.Topics, deletionResult(topic.Topic, topic.TopicID,
				deletionDisabled(request.Version)))
		}
		return nil, response
	}
	for _, topic := range wanted {
		switch {
		case topic.Topic != nil && isZero(topic.TopicID):
			d.names.add(*topic.Topic)
		case topic.Topic == nil && !isZero(topic.TopicID):
			d.ids.add(string(topic.TopicID[:]))
		}
	}
	for _, topic := range wanted {
		if result, ok := d.delete(topic); ok {
			response.Topics = append(response.Topics, result)
		}
	}
	response.Topics = append(response.Topics, d.duplicateResults()...)
	if problem := checkRecords(d.records); problem != nil { //sim:unreached requires 10,000 topics
		for i, topic := range response.Topics {
			response.Topics[i] = deletionResult(topic.Topic, topic.TopicID, problem)
		}
		return nil, response
	}
	return v.withEndedTopics(v.withoutLosses(d.records)), response
}

// deletionDisabled returns the error for delete.topic.enable=false, which has its own code from v3.
func deletionDisabled(version int16) *fault {
	if version < 3 {
		return faultf(kafka.ErrInvalidRequest, "Topic deletion is disabled.")
	}
	return &fault{code: kafka.ErrTopicDeletionDisabled}
}

// topicsToDelete returns the request's topics in the v6 format.
func topicsToDelete(request *kmsg.DeleteTopicsRequest) []kmsg.DeleteTopicsRequestTopic {
	topics := request.Topics
	for i := range request.TopicNames {
		topic := kmsg.NewDeleteTopicsRequestTopic()
		topic.Topic = &request.TopicNames[i]
		topics = append(topics, topic)
	}
	return topics
}

// topicDeletion is the state of one DeleteTopics request.
type topicDeletion struct {
	view    View
	names   *names
	ids     *names
	records []record.Record
}

// delete handles one topic. It reports false for a duplicate, whose result is added elsewhere.
func (d *topicDeletion) delete(
	topic kmsg.DeleteTopicsRequestTopic) (kmsg.DeleteTopicsResponseTopic, bool) {
	img := d.view.Image
	switch {
	case topic.Topic == nil && isZero(topic.TopicID):
		return deletionResult(nil, topic.TopicID, faultf(kafka.ErrInvalidRequest,
			"Neither topic name nor id were specified.")), true
	case topic.Topic != nil && !isZero(topic.TopicID):
		return deletionResult(topic.Topic, topic.TopicID, faultf(kafka.ErrInvalidRequest,
			"You may not specify both topic name and topic id.")), true
	case topic.Topic == nil:
		if d.ids.isDuplicate(string(topic.TopicID[:])) {
			return kmsg.DeleteTopicsResponseTopic{}, false
		}
		found := img.TopicByID(topic.TopicID)
		if found == nil {
			return deletionResult(nil, topic.TopicID, plainFault(kafka.ErrUnknownTopicID)), true
		}
		if d.names.count[found.Name] == 1 {
			// also requested by name; the error is reported there
			return kmsg.DeleteTopicsResponseTopic{}, false
		}
		return d.remove(found.Name, found.ID), true
	}
	if d.names.isDuplicate(*topic.Topic) {
		return kmsg.DeleteTopicsResponseTopic{}, false
	}
	found := img.Topic(*topic.Topic)
	if found == nil {
		return deletionResult(topic.Topic, kafka.TopicID{},
			plainFault(kafka.ErrUnknownTopicOrPartition)), true
	}
	if d.ids.count[string(found.ID[:])] > 0 {
		return deletionResult(topic.Topic, found.ID, faultf(kafka.ErrInvalidRequest,
			"The provided topic name maps to an ID that was already supplied.")), true
	}
	return d.remove(found.Name, found.ID), true
}

func (d *topicDeletion) remove(name string, id kafka.TopicID) kmsg.DeleteTopicsResponseTopic {
	partitions := d.view.Image.TopicByID(id).PartitionCount()
	if problem := d.view.Mutations.charge(partitions); problem != nil {
		return deletionResult(&name, id, problem)
	}
	d.records = append(d.records, &record.RemoveTopicRecord{TopicID: id})
	return deletionResult(&name, id, nil)
}

func (d *topicDeletion) duplicateResults() []kmsg.DeleteTopicsResponseTopic {
	var results []kmsg.DeleteTopicsResponseTopic
	for _, name := range d.names.duplicates() {
		results = append(results, deletionResult(&name, kafka.TopicID{},
			faultf(kafka.ErrInvalidRequest, "Duplicate topic name.")))
	}
	for _, id := range d.ids.duplicates() {
		results = append(results, deletionResult(nil, kafka.TopicID([]byte(id)),
			faultf(kafka.ErrInvalidRequest, "Duplicate topic id.")))
	}
	return results
}

func deletionResult(name *string, id kafka.TopicID,
	problem *fault) kmsg.DeleteTopicsResponseTopic {
	result := kmsg.NewDeleteTopicsResponseTopic()
	result.Topic, result.TopicID = name, id
	result.ErrorCode, result.ErrorMessage = problem.fields()
	return result
}

func isZero(id [16]byte) bool { return id == [16]byte{} }
