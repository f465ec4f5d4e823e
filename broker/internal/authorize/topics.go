package authorize

import (
	"iter"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/remote"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// In CreateTopics, CreatePartitions and DeleteTopics, a duplicate topic fails with INVALID_REQUEST
// regardless of the caller's permissions.

const (
	invalid       = int16(kafka.ErrInvalidRequest)
	duplicateName = "Duplicate topic name."
)

func (g *Guard) createTopics(q *kmsg.CreateTopicsRequest) kmsg.Response {
	denied := removeDenied(&q.Topics, g.mayCreate)
	noConfigs := []kmsg.CreateTopicsResponseTopicConfig{}
	return amendRest(g, q, len(q.Topics), func(r *kmsg.CreateTopicsResponse) {
		for i := range r.Topics {
			if t := &r.Topics[i]; t.ErrorCode == 0 && !g.may(acl.DescribeConfigs, acl.Topic, t.Topic) {
				t.ConfigErrorCode, t.Configs = topicDenied, noConfigs
				t.NumPartitions, t.ReplicationFactor = -1, -1
			}
		}
		for t, duplicate := range uniqueBy(denied, func(t kmsg.CreateTopicsRequestTopic) string {
			return t.Topic
		}) {
			result := kmsg.NewCreateTopicsResponseTopic()
			result.Topic, result.Configs = t.Topic, noConfigs
			result.ErrorCode, result.ErrorMessage = topicDenied, kmsg.StringPtr("Authorization failed.")
			if duplicate {
				result.ErrorCode, result.ErrorMessage = invalid, kmsg.StringPtr(duplicateName)
			}
			r.Topics = append(r.Topics, result)
		}
	})
}

func (g *Guard) mayCreate(t kmsg.CreateTopicsRequestTopic) bool {
	if _, announces := remote.ReadAnnouncement(&t); announces {
		return g.mayAlterCluster()
	}
	if !g.topic(t.Topic) {
		return false
	}
	// A restore exposes the records of a topic that may have had another name and other ACLs.
	_, adopts := remote.ReadAdoption(&t)
	succession, succeeds := remote.ReadSuccession(&t)
	if !succession.Replaces.IsZero() && !g.withoutOverride().require(acl.Delete, acl.Topic, t.Topic) {
		return false
	}
	return !(adopts || succeeds) || g.mayAlterCluster()
}

// mayAlterCluster requires ALTER on the cluster, which the API's override does not replace.
func (g *Guard) mayAlterCluster() bool {
	return g.withoutOverride().require(acl.Alter, acl.Cluster, acl.ClusterName)
}

func (g *Guard) withoutOverride() *Guard {
	strict := *g
	strict.override = acl.Decision{}
	return &strict
}

func (g *Guard) createPartitions(q *kmsg.CreatePartitionsRequest) kmsg.Response {
	type topic = kmsg.CreatePartitionsRequestTopic
	denied := removeDenied(&q.Topics, func(t topic) bool { return g.topic(t.Topic) })
	return amendRest(g, q, len(q.Topics), func(r *kmsg.CreatePartitionsResponse) {
		for t, duplicate := range uniqueBy(denied, func(t topic) string { return t.Topic }) {
			result := kmsg.CreatePartitionsResponseTopic{Topic: t.Topic, ErrorCode: topicDenied}
			if duplicate {
				result.ErrorCode, result.ErrorMessage = invalid, kmsg.StringPtr(duplicateName)
			}
			r.Topics = append(r.Topics, result)
		}
	})
}

type deletedTopic = kmsg.DeleteTopicsRequestTopic

// deleteTopics lists denied topics last and in request order, so that the order does not reveal
// which of them exist.
func (g *Guard) deleteTopics(q *kmsg.DeleteTopicsRequest) kmsg.Response {
	if g.override.Allowed && !g.Audit.LogChanges {
		return g.handle()
	}
	mayDelete := func(name string) bool {
		return g.topic(name) && g.require(acl.Describe, acl.Topic, name)
	}
	denied := removeDenied(&q.Topics, func(t deletedTopic) bool {
		switch {
		case (t.Topic == nil) == kafka.TopicID(t.TopicID).IsZero():
			return true // the handler rejects an entry with both a name and an ID, or with neither
		case t.Topic != nil:
			return mayDelete(*t.Topic)
		}
		return g.topicError(true, "", t.TopicID) == kafka.None
	})
	for _, name := range removeDenied(&q.TopicNames, mayDelete) {
		denied = append(denied, deletedTopic{Topic: &name})
	}
	return amendRest(g, q, len(q.Topics)+len(q.TopicNames), func(r *kmsg.DeleteTopicsResponse) {
		for t, duplicate := range uniqueBy(denied, func(t deletedTopic) string {
			if t.Topic == nil {
				return string(t.TopicID[:])
			}
			return string(t.TopicID[:]) + *t.Topic
		}) {
			r.Topics = append(r.Topics, g.denyDeletion(t, duplicate))
		}
	})
}

// denyDeletion returns the response entry for a denied topic. It reveals whether a name exists, or
// the name for an ID, only if the caller may describe the topic.
func (g *Guard) denyDeletion(t deletedTopic, duplicate bool) kmsg.DeleteTopicsResponseTopic {
	code, message := kafka.ErrTopicAuthorizationFailed, *errorMessage(topicDenied)
	switch found := g.View.Image.TopicByID(t.TopicID); {
	case duplicate && t.Topic != nil:
		code, message = kafka.ErrInvalidRequest, duplicateName
	case duplicate:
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

// uniqueBy yields the first element with each key, and whether that key has duplicates.
func uniqueBy[T any](list []T, key func(T) string) iter.Seq2[T, bool] {
	return func(yield func(T, bool) bool) {
		counts := map[string]int{}
		for _, result := range list {
			counts[key(result)]++
		}
		for _, result := range list {
			count := counts[key(result)]
			delete(counts, key(result))
			if count > 0 && !yield(result, count > 1) {
				return
			}
		}
	}
}

// distinct returns names without duplicates.
func distinct(names []string) (unique []string) {
	for name := range uniqueBy(names, func(name string) string { return name }) {
		unique = append(unique, name)
	}
	return unique
}
