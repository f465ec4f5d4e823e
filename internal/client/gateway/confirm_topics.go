package gateway

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each calls do with every index below n, possibly concurrently, and waits for all calls.
type Each func(n int, do func(index int))

// ConfirmTopics is one attempt of Admin.ConfirmTopics.
//
// A broker that is cut off from the controller keeps serving its last metadata. The leader of a new
// partition knows it before it has a record, so a client that asks every broker misses only
// partitions that it could not read either.
func ConfirmTopics(names []string, send Send, each Each) ([]Topic, error) {
	first, err := describeTopics(names, nil, send)
	if err != nil {
		return nil, err
	}
	responses := make([]*kmsg.MetadataResponse, len(first.Brokers))
	if len(first.Brokers) > 1 {
		each(len(first.Brokers), func(i int) {
			responses[i], _ = describeTopics(names, &first.Brokers[i], send) // it may be down
		})
	}
	return mostPartitions(append(responses, first)), nil
}

// describeTopics fails if a named topic that may exist has an error.
func describeTopics(
	names []string, from *kmsg.MetadataResponseBroker, send Send,
) (*kmsg.MetadataResponse, error) {
	request := &kmsg.MetadataRequest{Version: 12}
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := send(from, request)
	if err != nil {
		return nil, err
	}
	metadata := response.(*kmsg.MetadataResponse)
	if len(names) == 0 {
		isInternal := func(t kmsg.MetadataResponseTopic) bool { return t.IsInternal }
		metadata.Topics = slices.DeleteFunc(metadata.Topics, isInternal)
		return metadata, nil
	}
	for _, t := range metadata.Topics {
		if t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicOrPartition.Code {
			return nil, fmt.Errorf("%s: %w", nameOf(t), CodeError(t.ErrorCode))
		}
	}
	return metadata, nil
}

// mostPartitions returns each topic as the response with its highest count has it.
func mostPartitions(responses []*kmsg.MetadataResponse) (topics []Topic) {
	indexes := map[string]int{}
	for _, r := range responses {
		if r == nil {
			continue
		}
		for _, t := range r.Topics {
			if len(t.Partitions) == 0 {
				continue
			}
			topic := Topic{Name: nameOf(t), ID: t.TopicID, Partitions: int32(len(t.Partitions))}
			if i, known := indexes[topic.Name]; !known {
				indexes[topic.Name] = len(topics)
				topics = append(topics, topic)
			} else if topic.Partitions > topics[i].Partitions {
				topics[i] = topic
			}
		}
	}
	return topics
}

func nameOf(t kmsg.MetadataResponseTopic) string {
	if t.Topic == nil {
		return ""
	}
	return *t.Topic
}
