package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// AutoCreation tracks the automatic creation of missing topics named in a Metadata request. It
// holds the CreateTopics request for the controller and the error codes for the client.
type AutoCreation struct {
	// names are the requested topics, without duplicates.
	names []string
	// Codes holds the error to return for each name until the topic exists:
	//   - UNKNOWN_TOPIC_OR_PARTITION: the topic is not being created, or is being created and the
	//     client should retry, as with Kafka;
	//   - INVALID_TOPIC_EXCEPTION: the name is invalid;
	//   - INVALID_REPLICATION_FACTOR: there are too few brokers.
	Codes []kafka.ErrorCode
	// Request is the request for the controller, or nil if there is nothing to create.
	Request *kmsg.CreateTopicsRequest
}

// NewAutoCreation prepares the creation of missing topics, whose names must be distinct. It creates
// nothing unless the request allows it (Metadata v4) and auto.create.topics.enable is set. Internal
// topics get their own settings.
func NewAutoCreation(v View, names []string, allowed bool) *AutoCreation {
	a := &AutoCreation{names: names, Codes: make([]kafka.ErrorCode, len(names))}
	var topics []kmsg.CreateTopicsRequestTopic
	for i, name := range names {
		a.Codes[i] = kafka.ErrUnknownTopicOrPartition
		if CheckTopicName(name) != "" || name == kafka.MetadataTopic {
			a.Codes[i] = kafka.ErrInvalidTopicException
		} else if allowed && v.enabled(config.AutoCreateTopicsEnable) {
			topics = append(topics, autoTopic(v, name))
		}
	}
	if len(topics) > 0 {
		a.Request = newCreateTopicsRequest(topics...)
	}
	return a
}

// Answered updates Codes from the controller's response to Request.
func (a *AutoCreation) Answered(response *kmsg.CreateTopicsResponse) {
	for _, topic := range response.Topics {
		code := kafka.ErrorCode(topic.ErrorCode)
		if code != kafka.ErrInvalidReplicationFactor && code != kafka.ErrInvalidTopicException {
			continue
		}
		for i, name := range a.names {
			if name == topic.Topic {
				a.Codes[i] = code
			}
		}
	}
}

// newCreateTopicsRequest returns a CreateTopics request on the broker's own behalf.
func newCreateTopicsRequest(topics ...kmsg.CreateTopicsRequestTopic) *kmsg.CreateTopicsRequest {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version, request.Topics = 7, topics
	return request
}
