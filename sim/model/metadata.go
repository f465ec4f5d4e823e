package model

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Bit sets of authorized operations for an unrestricted client, and the value that Kafka returns if
// they were not requested (KIP-430).
const (
	clusterOperations = 1<<5 | 1<<7 | 1<<8 | 1<<9 | 1<<10 | 1<<11 | 1<<12
	topicOperations   = 1<<3 | 1<<4 | 1<<5 | 1<<6 | 1<<7 | 1<<8 | 1<<10 | 1<<11
	operationsOmitted = -1 << 31
)

// metadata describes the broker and one of these sets of topics:
//   - All topics, if the list is null (or empty, in version 0).
//   - The named topics, without duplicates. Missing ones are created, unless the request (from
//     version 4) or auto.create.topics.enable forbids it.
//   - From version 12, the topics with the given IDs. If there is any ID, names are ignored.
//
// A topic with neither name nor ID fails the whole request.
func (k *Kafka) metadata(x *Exchange, q *kmsg.MetadataRequest) kmsg.Response {
	if code := validateMetadata(q); code != kafka.None {
		return metadataError(q, code)
	}
	seen, _ := x.Seen.(*kmsg.MetadataResponse)
	if seen == nil {
		seen = kmsg.NewPtrMetadataResponse()
	}
	response := kmsg.NewPtrMetadataResponse()
	if len(seen.Brokers) > 0 {
		k.Broker.learnAddress(seen.Brokers[0].Host, seen.Brokers[0].Port)
	}
	if seen.Version >= 2 {
		response.ClusterID = k.Broker.learnCluster(seen.ClusterID)
	}
	response.ControllerID = int32(k.Broker.ID)
	response.Brokers = []kmsg.MetadataResponseBroker{{NodeID: int32(k.Broker.ID), Host: k.Broker.Host,
		Port: k.Broker.Port, Rack: k.Broker.rack()}}
	if q.IncludeClusterAuthorizedOperations && q.Version >= 8 && q.Version <= 10 {
		response.AuthorizedOperations = clusterOperations
	}
	operations := int32(operationsOmitted)
	if q.IncludeTopicAuthorizedOperations && q.Version >= 8 {
		operations = topicOperations
	}
	describe := func(t *Topic) kmsg.MetadataResponseTopic {
		one := k.describeTopic(t, seen)
		one.AuthorizedOperations = operations
		return one
	}
	hasID := func(t kmsg.MetadataRequestTopic) bool { return t.TopicID != [16]byte{} }
	switch {
	case q.Topics == nil || q.Version == 0 && len(q.Topics) == 0:
		var own []kmsg.MetadataResponseTopic
		for _, t := range k.topicsByName() {
			own = append(own, describe(t))
		}
		response.Topics = amongOthers(seen.Topics, own, func(t *kmsg.MetadataResponseTopic) bool {
			return t.Topic != nil && k.Owns(*t.Topic)
		})
	case slices.ContainsFunc(q.Topics, hasID):
		response.Topics = k.topicsOfIDs(q, describe)
	default:
		response.Topics = k.topicsNamed(q, operations, describe)
	}
	return response
}

// topicsOfIDs describes topics by ID, without duplicates.
func (k *Kafka) topicsOfIDs(q *kmsg.MetadataRequest,
	describe func(*Topic) kmsg.MetadataResponseTopic) []kmsg.MetadataResponseTopic {
	var results []kmsg.MetadataResponseTopic
	var listed []kafka.TopicID
	for i := range q.Topics {
		id := kafka.TopicID(q.Topics[i].TopicID)
		if id.IsZero() || slices.Contains(listed, id) {
			continue
		}
		listed = append(listed, id)
		if t := k.topicByID(id); t != nil {
			results = append(results, describe(t))
			continue
		}
		one := kmsg.NewMetadataResponseTopic()
		one.TopicID, one.ErrorCode = id, int16(kafka.ErrUnknownTopicID)
		results = append(results, one)
	}
	return results
}

// topicsNamed describes topics by name, without duplicates, and auto-creates missing ones.
func (k *Kafka) topicsNamed(q *kmsg.MetadataRequest, operations int32,
	describe func(*Topic) kmsg.MetadataResponseTopic) []kmsg.MetadataResponseTopic {
	var results []kmsg.MetadataResponseTopic
	var listed []string
	for i := range q.Topics {
		name := *q.Topics[i].Topic
		if slices.Contains(listed, name) {
			continue
		}
		listed = append(listed, name)
		err := codeError(kafka.ErrUnknownTopicOrPartition)
		t := k.topic(name)
		if t == nil && k.Broker.value(config.AutoCreateTopicsEnable) == "true" &&
			(q.Version < 4 || q.AllowAutoTopicCreation) {
			requested := kmsg.NewCreateTopicsRequestTopic()
			requested.Topic, requested.NumPartitions, requested.ReplicationFactor = name, -1, -1
			if t, err = k.newTopic(&requested); t != nil {
				k.Topics = append(k.Topics, t)
			}
		}
		if t != nil {
			results = append(results, describe(t))
			continue
		}
		if validateName(name) != nil || name == kafka.MetadataTopic {
			err = codeError(kafka.ErrInvalidTopicException)
		}
		one := kmsg.NewMetadataResponseTopic()
		one.Topic, one.ErrorCode = &name, int16(err.code)
		one.AuthorizedOperations = operations // reported even for a missing topic
		results = append(results, one)
	}
	return results
}

// describeTopic returns the Metadata entry of an existing topic.
func (k *Kafka) describeTopic(t *Topic, seen *kmsg.MetadataResponse) kmsg.MetadataResponseTopic {
	one := kmsg.NewMetadataResponseTopic()
	one.Topic = &t.Name
	observed := kmsg.NewMetadataResponseTopic()
	for i := range seen.Topics {
		if name := seen.Topics[i].Topic; name != nil && *name == t.Name {
			observed = seen.Topics[i]
		}
	}
	if seen.Version >= 10 {
		one.TopicID = k.learnID(t, observed.TopicID)
	}
	self := []int32{int32(k.Broker.ID)}
	for i, p := range t.Partitions {
		about := kmsg.MetadataResponseTopicPartition{Partition: int32(i), Leader: self[0],
			Replicas: self, ISR: self}
		if seen.Version >= 7 && i < len(observed.Partitions) {
			about.LeaderEpoch = p.learnEpoch(observed.Partitions[i].LeaderEpoch)
		}
		one.Partitions = append(one.Partitions, about)
	}
	return one
}

// validateMetadata returns the error that fails the whole request, if any.
func validateMetadata(q *kmsg.MetadataRequest) kafka.ErrorCode {
	for i := range q.Topics {
		noID := q.Topics[i].TopicID == [16]byte{}
		switch {
		case q.Version < 12 && (q.Version >= 10 && !noID || q.Topics[i].Topic == nil):
			return kafka.ErrInvalidRequest
		case q.Topics[i].Topic == nil && noID:
			return kafka.ErrUnknownServerError
		}
	}
	return kafka.None
}

// metadataError returns a response with the same error for every requested topic.
func metadataError(q *kmsg.MetadataRequest, code kafka.ErrorCode) kmsg.Response {
	response := kmsg.NewPtrMetadataResponse()
	response.ControllerID = -1
	for i := range q.Topics {
		one := kmsg.NewMetadataResponseTopic()
		one.Topic, one.TopicID, one.ErrorCode = q.Topics[i].Topic, q.Topics[i].TopicID, int16(code)
		if one.Topic == nil {
			one.Topic = new(string)
		}
		response.Topics = append(response.Topics, one)
	}
	return response
}
