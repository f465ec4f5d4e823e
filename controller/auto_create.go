package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// AutoCreation is what a broker does about topics that a Metadata request asked for
// and that do not exist: it asks the controller to create them, and tells the client
// meanwhile why they are not there.
type AutoCreation struct {
	// names are those asked for, each once.
	names []string
	// Codes has for each name what to answer while the topic is not there:
	//
	//   - UNKNOWN_TOPIC_OR_PARTITION: it is not created, or it is being created and
	//     the client shall ask again, as with Kafka;
	//   - INVALID_TOPIC_EXCEPTION: it cannot have that name;
	//   - INVALID_REPLICATION_FACTOR: there are not enough brokers for it.
	Codes []kafka.ErrorCode
	// Request is for the controller; nil when there is nothing to create.
	Request *kmsg.CreateTopicsRequest
}

// NewAutoCreation looks at the names that a request asked for in vain, each once.
// Nothing is created unless the request allows it (Metadata v4) and the node's
// auto.create.topics.enable is on. Internal topics get their own settings.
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
		a.Request = creationOf(topics...)
	}
	return a
}

// Answered takes in what the controller answered to Request.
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

// creationOf is a CreateTopics request that a broker makes itself.
func creationOf(topics ...kmsg.CreateTopicsRequestTopic) *kmsg.CreateTopicsRequest {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version, request.Topics = 7, topics
	return request
}
