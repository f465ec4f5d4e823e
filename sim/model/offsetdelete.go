package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type (
	deletedTopic     = kmsg.OffsetDeleteResponseTopic
	deletedPartition = kmsg.OffsetDeleteResponseTopicPartition
)

// offsetDelete handles OffsetDelete:
//   - The group ID must be non-empty, and the group must exist.
//   - A non-empty group must have the consumer protocol type, so that the broker can decode its
//     subscriptions.
//   - Unknown partitions and subscribed topics are rejected.
//   - Deleting a nonexistent offset succeeds.
func (k *Kafka) offsetDelete(x *Exchange, q *kmsg.OffsetDeleteRequest) kmsg.Response {
	response := kmsg.NewPtrOffsetDeleteResponse()
	if q.Group == "" {
		response.ErrorCode = int16(kafka.ErrInvalidGroupID)
		return response
	}
	if !k.tracks(q.Group) {
		return x.Seen
	}
	g := k.group(q.Group)
	if g == nil {
		response.ErrorCode = int16(kafka.ErrGroupIDNotFound)
		return response
	}
	if g.State != Empty && g.ProtocolType != "consumer" {
		response.ErrorCode = int16(kafka.ErrNonEmptyGroup)
		return response
	}
	for _, requested := range q.Topics {
		topic := k.topic(requested.Topic)
		one := deletedTopic{Topic: requested.Topic}
		for _, p := range requested.Partitions {
			code := kafka.None
			if topic == nil || !topic.has(p.Partition) {
				code = kafka.ErrUnknownTopicOrPartition
			} else if g.subscribesTo(requested.Topic) ||
				g.Consumers != nil && g.Consumers.subscribesTo(requested.Topic) {
				code = kafka.ErrGroupSubscribedToTopic
			} else {
				g.Offsets = slices.DeleteFunc(g.Offsets, func(o *GroupOffset) bool {
					return o.Topic == requested.Topic && o.Partition == p.Partition
				})
				g.Open = slices.DeleteFunc(g.Open, func(o *OpenOffset) bool {
					return o.Offset.Topic == requested.Topic && o.Offset.Partition == p.Partition
				})
			}
			one.Partitions = append(one.Partitions, deletedPartition{Partition: p.Partition,
				ErrorCode: int16(code)})
		}
		if len(one.Partitions) > 0 || topic == nil {
			response.Topics = append(response.Topics, one)
		}
	}
	seen, _ := x.Seen.(*kmsg.OffsetDeleteResponse)
	if seen == nil {
		return response
	}
	if len(seen.Topics) < len(response.Topics) {
		response.Topics = mergeTopics(response.Topics)
	}
	response.Topics = arrange(response.Topics, seen.Topics,
		func(t *deletedTopic) string { return t.Topic })
	for i := range min(len(response.Topics), len(seen.Topics)) {
		response.Topics[i].Partitions = arrange(response.Topics[i].Partitions, seen.Topics[i].Partitions,
			func(p *deletedPartition) int32 { return p.Partition })
	}
	return response
}

// subscribe records the topics that this generation's members subscribe to. Undecodable metadata
// counts as subscribing to everything. Like Kafka, it decodes every subscription as version 0,
// whose fields are a prefix of all later versions.
func (m *Membership) subscribe() {
	m.Subscribed, m.ReadsAny = nil, false
	for _, one := range m.Members {
		var subscription kmsg.ConsumerMemberMetadata
		metadata := slices.Clone(one.metadata(*m.Protocol))
		if len(metadata) > 1 {
			metadata[0], metadata[1] = 0, 0
		}
		if subscription.ReadFrom(metadata) != nil {
			m.ReadsAny = true
		}
		m.Subscribed = append(m.Subscribed, subscription.Topics...)
	}
}

// subscribesTo reports whether the consumers may be subscribed to a topic. Before the first
// generation, every topic counts as subscribed.
func (m *Membership) subscribesTo(topic string) bool {
	return m.ProtocolType == "consumer" &&
		(m.ReadsAny || m.Generation == 0 || slices.Contains(m.Subscribed, topic))
}

// mergeTopics merges the entries of each topic, as Kafka does if a request lists it twice.
func mergeTopics(topics []deletedTopic) []deletedTopic {
	var once []deletedTopic
	for _, t := range topics {
		at := slices.IndexFunc(once, func(other deletedTopic) bool { return other.Topic == t.Topic })
		if at < 0 {
			once = append(once, t)
			continue
		}
		once[at].Partitions = append(once[at].Partitions, t.Partitions...)
	}
	return once
}
