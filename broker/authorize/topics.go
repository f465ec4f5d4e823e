package authorize

import (
	"iter"

	"odradek/core/acl"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests that create, grow and delete topics. A topic that is named twice is INVALID_REQUEST,
// whatever the caller's rights.

const (
	invalid       = int16(kafka.ErrInvalidRequest)
	duplicateName = "Duplicate topic name."
)

func (g *Guard) createTopics(q *kmsg.CreateTopicsRequest) kmsg.Response {
	refused := take(&q.Topics, func(t kmsg.CreateTopicsRequestTopic) bool { return g.topic(t.Topic) })
	noConfigs := []kmsg.CreateTopicsResponseTopicConfig{}
	return amendRest(g, q, len(q.Topics), func(r *kmsg.CreateTopicsResponse) {
		for i := range r.Topics {
			if t := &r.Topics[i]; t.ErrorCode == 0 && !g.may(acl.DescribeConfigs, acl.Topic, t.Topic) {
				t.ConfigErrorCode, t.Configs = topicDenied, noConfigs
				t.NumPartitions, t.ReplicationFactor = -1, -1
			}
		}
		for t, twice := range once(refused, func(t kmsg.CreateTopicsRequestTopic) string {
			return t.Topic
		}) {
			one := kmsg.NewCreateTopicsResponseTopic()
			one.Topic, one.Configs = t.Topic, noConfigs
			one.ErrorCode, one.ErrorMessage = topicDenied, kmsg.StringPtr("Authorization failed.")
			if twice {
				one.ErrorCode, one.ErrorMessage = invalid, kmsg.StringPtr(duplicateName)
			}
			r.Topics = append(r.Topics, one)
		}
	})
}

func (g *Guard) createPartitions(q *kmsg.CreatePartitionsRequest) kmsg.Response {
	type topic = kmsg.CreatePartitionsRequestTopic
	refused := take(&q.Topics, func(t topic) bool { return g.topic(t.Topic) })
	return amendRest(g, q, len(q.Topics), func(r *kmsg.CreatePartitionsResponse) {
		for t, twice := range once(refused, func(t topic) string { return t.Topic }) {
			one := kmsg.CreatePartitionsResponseTopic{Topic: t.Topic, ErrorCode: topicDenied}
			if twice {
				one.ErrorCode, one.ErrorMessage = invalid, kmsg.StringPtr(duplicateName)
			}
			r.Topics = append(r.Topics, one)
		}
	})
}

type deletedTopic = kmsg.DeleteTopicsRequestTopic

// deleteTopics answers the refused topics last, in the order of the request, which tells nothing
// about which of them exist.
func (g *Guard) deleteTopics(q *kmsg.DeleteTopicsRequest) kmsg.Response {
	if g.instead.Allowed && !g.Audit.LogChanges {
		return g.handle()
	}
	mayDelete := func(name string) bool {
		return g.topic(name) && g.require(acl.Describe, acl.Topic, name)
	}
	refused := take(&q.Topics, func(t deletedTopic) bool {
		switch {
		case (t.Topic == nil) == kafka.TopicID(t.TopicID).IsZero():
			return true // both name and id, or neither: the handler refuses it
		case t.Topic != nil:
			return mayDelete(*t.Topic)
		}
		return g.topicError(true, "", t.TopicID) == kafka.None
	})
	for _, name := range take(&q.TopicNames, mayDelete) {
		refused = append(refused, deletedTopic{Topic: &name})
	}
	return amendRest(g, q, len(q.Topics)+len(q.TopicNames), func(r *kmsg.DeleteTopicsResponse) {
		for t, twice := range once(refused, func(t deletedTopic) string {
			if t.Topic == nil {
				return string(t.TopicID[:])
			}
			return string(t.TopicID[:]) + *t.Topic
		}) {
			r.Topics = append(r.Topics, g.refuseDeletion(t, twice))
		}
	})
}

// refuseDeletion tells whether a name exists, and the name of an id, only to a caller who may
// describe the topic.
func (g *Guard) refuseDeletion(t deletedTopic, twice bool) kmsg.DeleteTopicsResponseTopic {
	code, message := kafka.ErrTopicAuthorizationFailed, *sentence(topicDenied)
	switch found := g.View.Image.TopicByID(t.TopicID); {
	case twice && t.Topic != nil:
		code, message = kafka.ErrInvalidRequest, duplicateName
	case twice:
		code, message = kafka.ErrInvalidRequest, "Duplicate topic id."
	case t.Topic != nil:
		if !g.hidesTopic(*t.Topic) && g.View.Image.Topic(*t.Topic) == nil {
			code = kafka.ErrUnknownTopicOrPartition
			message = "This server does not host this topic-partition."
		}
	case found == nil:
		code, message = kafka.ErrUnknownTopicID, "This server does not host this topic ID."
	case !g.hidesTopic(found.Name):
		t.Topic = kmsg.StringPtr(found.Name)
	}
	return kmsg.DeleteTopicsResponseTopic{Topic: t.Topic, TopicID: t.TopicID, ErrorCode: int16(code),
		ErrorMessage: &message}
}

// once yields the first element of each key, and whether there are more of that key.
func once[T any](list []T, key func(T) string) iter.Seq2[T, bool] {
	return func(yield func(T, bool) bool) {
		counts := map[string]int{}
		for _, one := range list {
			counts[key(one)]++
		}
		for _, one := range list {
			count := counts[key(one)]
			delete(counts, key(one))
			if count > 0 && !yield(one, count > 1) {
				return
			}
		}
	}
}

// distinct returns each name once.
func distinct(names []string) (unique []string) {
	for name := range once(names, func(name string) string { return name }) {
		unique = append(unique, name)
	}
	return unique
}
