package authorize

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (g *Guard) offsetFetch(q *kmsg.OffsetFetchRequest) kmsg.Response {
	if q.Version >= 8 {
		return g.offsetFetchOfGroups(q)
	}
	if !g.group(q.Group) {
		return denyGroups(q)
	}
	denied := removeDenied(&q.Topics, func(t kmsg.OffsetFetchRequestTopic) bool {
		return g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.OffsetFetchResponse) {
		removeDenied(&r.Topics, func(t kmsg.OffsetFetchResponseTopic) bool {
			return !g.hidesTopic(t.Topic)
		})
		if r.ErrorCode != 0 && q.Version >= 2 {
			return
		}
		for _, t := range denied {
			topic := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
			for _, p := range deniedOffsets(t.Partitions, kafka.ErrTopicAuthorizationFailed) {
				topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}

func (g *Guard) offsetFetchOfGroups(q *kmsg.OffsetFetchRequest) kmsg.Response {
	byID := q.Version >= 10
	var allowed []kmsg.OffsetFetchRequestGroup
	var denied []kmsg.OffsetFetchResponseGroup
	deniedTopics := map[string][]kmsg.OffsetFetchResponseGroupTopic{}
	for group := range uniqueBy(q.Groups,
		func(o kmsg.OffsetFetchRequestGroup) string { return o.Group }) {
		id := group.Group
		if !g.group(id) {
			denied = append(denied, kmsg.OffsetFetchResponseGroup{Group: id, ErrorCode: groupDenied})
			continue
		}
		removeDenied(&group.Topics, func(t kmsg.OffsetFetchRequestGroupTopic) bool {
			code := g.topicError(byID, t.Topic, t.TopicID)
			if code != kafka.None {
				deniedTopics[id] = append(deniedTopics[id], kmsg.OffsetFetchResponseGroupTopic{
					Topic: t.Topic, TopicID: t.TopicID, Partitions: deniedOffsets(t.Partitions, code)})
			}
			return code == kafka.None
		})
		allowed = append(allowed, group)
	}
	q.Groups = allowed
	return amend(g, func(r *kmsg.OffsetFetchResponse) {
		for i := range r.Groups {
			group := &r.Groups[i]
			removeDenied(&group.Topics, func(t kmsg.OffsetFetchResponseGroupTopic) bool {
				if found := g.View.Image.TopicByID(t.TopicID); byID && found != nil {
					t.Topic = found.Name
				}
				return (t.Topic != "" || !byID) && !g.hidesTopic(t.Topic)
			})
			if group.ErrorCode == 0 {
				group.Topics = append(group.Topics, deniedTopics[group.Group]...)
			}
		}
		r.Groups = append(r.Groups, denied...)
	})
}

func deniedOffsets(partitions []int32,
	code kafka.ErrorCode) (denied []kmsg.OffsetFetchResponseGroupTopicPartition) {
	metadata := new(string)
	for _, p := range partitions {
		denied = append(denied, kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p,
			Offset: int64(kafka.NoOffset), LeaderEpoch: int32(kafka.NoLeaderEpoch), Metadata: metadata,
			ErrorCode: int16(code)})
	}
	return denied
}

func (g *Guard) offsetDelete(q *kmsg.OffsetDeleteRequest) kmsg.Response {
	if !g.group(q.Group) {
		return denyGroups(q)
	}
	denied := removeDenied(&q.Topics, func(t kmsg.OffsetDeleteRequestTopic) bool {
		return g.topic(t.Topic)
	})
	return amend(g, func(r *kmsg.OffsetDeleteResponse) {
		if r.ErrorCode != 0 {
			return
		}
		for _, t := range denied {
			topic := kmsg.OffsetDeleteResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.OffsetDeleteResponseTopicPartition{Partition: p.Partition, ErrorCode: topicDenied})
			}
			r.Topics = append(r.Topics, topic)
		}
	})
}
