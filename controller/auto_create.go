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
	//   - INVALID_REPLICATION_FACTOR: there are too few brokers;
	//   - POLICY_VIOLATION: the cluster has reached a limit on its metadata.
	Codes []kafka.ErrorCode
	// Request is the request for the controller, or nil if there is nothing to create.
	Request *kmsg.CreateTopicsRequest
}

// NewAutoCreation prepares the creation of missing topics, whose names must be distinct. It creates
// nothing unless the request allows it (Metadata v4) and auto.create.topics.enable is set. Internal
// topics get their own settings. Topics that do not fit into one request are left for the
// client's retry.
func NewAutoCreation(v View, names []string, allowed bool) *AutoCreation {
	a := &AutoCreation{names: names, Codes: make([]kafka.ErrorCode, len(names))}
	var topics []kmsg.CreateTopicsRequestTopic
	allowed = allowed && v.enabled(config.AutoCreateTopicsEnable)
	records := int64(0)
	for i, name := range names {
		v.pace()
		a.Codes[i] = kafka.ErrUnknownTopicOrPartition
		if CheckTopicName(name) != "" || name == kafka.MetadataTopic {
			a.Codes[i] = kafka.ErrInvalidTopicException
		} else if allowed {
			topic := autoTopic(v, name)
			partitions := max(int64(topic.NumPartitions), v.setting(config.NumPartitions))
			records += 1 + int64(len(topic.Configs)) + partitions
			allowed = records <= recordsPerRequestMax
			if allowed || len(topics) == 0 {
				topics = append(topics, topic)
			}
		}
	}
	if len(topics) > 0 {
		a.Request = newCreateTopicsRequest(topics...)
	}
	return a
}

// OnResponse updates Codes from the controller's response to Request.
func (a *AutoCreation) OnResponse(response *kmsg.CreateTopicsResponse) {
	failed := map[string]kafka.ErrorCode{}
	for _, topic := range response.Topics {
		switch code := kafka.ErrorCode(topic.ErrorCode); code {
		case kafka.ErrInvalidReplicationFactor, kafka.ErrInvalidTopicException, kafka.ErrPolicyViolation:
			failed[topic.Topic] = code
		}
	}
	for i, name := range a.names {
		if code, ok := failed[name]; ok {
			a.Codes[i] = code
		}
	}
}

// newCreateTopicsRequest returns a CreateTopics request on the broker's own behalf.
func newCreateTopicsRequest(topics ...kmsg.CreateTopicsRequestTopic) *kmsg.CreateTopicsRequest {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version, request.Topics = 7, topics
	return request
}
