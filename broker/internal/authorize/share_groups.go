package authorize

import (
	"slices"

	"odradek/core/acl"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (g *Guard) shareGroupHeartbeat(q *kmsg.ShareGroupHeartbeatRequest) kmsg.Response {
	switch {
	case !g.group(q.GroupID):
		return &kmsg.ShareGroupHeartbeatResponse{ErrorCode: groupDenied}
	case slices.ContainsFunc(q.SubscribedTopicNames, g.deniesTopic):
		return &kmsg.ShareGroupHeartbeatResponse{ErrorCode: topicDenied}
	}
	return g.handle()
}

func (g *Guard) shareGroupDescribe(q *kmsg.ShareGroupDescribeRequest) kmsg.Response {
	denied := denyGroups(&kmsg.ShareGroupDescribeRequest{GroupIDs: removeDenied(&q.GroupIDs, g.group)})
	hasHidden := func(m kmsg.ShareGroupDescribeResponseGroupMember) bool {
		for _, t := range m.Assignment.TopicPartitions {
			if !g.topic(t.Topic) {
				return true
			}
		}
		return false
	}
	return amend(g, func(r *kmsg.ShareGroupDescribeResponse) {
		for i := range r.Groups {
			group := &r.Groups[i]
			if slices.ContainsFunc(group.Members, hasHidden) {
				*group = kmsg.ShareGroupDescribeResponseGroup{GroupID: group.GroupID, ErrorCode: topicDenied,
					AuthorizedOperations: operationsOmitted, ErrorMessage: kmsg.StringPtr(hiddenTopics)}
			}
			g.limitOperations(&group.AuthorizedOperations, acl.Group, group.GroupID)
		}
		r.Groups = append(denied.(*kmsg.ShareGroupDescribeResponse).Groups, r.Groups...)
	})
}

type shareOffsetsTopic = kmsg.DescribeShareGroupOffsetsResponseGroupTopic

func (g *Guard) describeShareGroupOffsets(q *kmsg.DescribeShareGroupOffsetsRequest) kmsg.Response {
	denied := removeDenied(&q.Groups, func(group kmsg.DescribeShareGroupOffsetsRequestGroup) bool {
		return g.group(group.GroupID)
	})
	allowed := func(t kmsg.DescribeShareGroupOffsetsRequestGroupTopic) bool { return g.topic(t.Topic) }
	deniedTopics := map[string][]shareOffsetsTopic{}
	for i := range q.Groups {
		id := q.Groups[i].GroupID
		for _, t := range removeDenied(&q.Groups[i].Topics, allowed) {
			deniedTopics[id] = append(deniedTopics[id], deniedShareOffsets(t))
		}
	}
	return amend(g, func(r *kmsg.DescribeShareGroupOffsetsResponse) {
		for i := range r.Groups {
			group := &r.Groups[i]
			removeDenied(&group.Topics, func(t shareOffsetsTopic) bool { return !g.hidesTopic(t.Topic) })
			if group.ErrorCode == 0 {
				group.Topics = append(group.Topics, deniedTopics[group.GroupID]...)
				delete(deniedTopics, group.GroupID) // add them only once, even if the request repeats the group
			}
		}
		for _, group := range denied {
			r.Groups = append(r.Groups,
				kmsg.DescribeShareGroupOffsetsResponseGroup{GroupID: group.GroupID, ErrorCode: groupDenied})
		}
	})
}

func deniedShareOffsets(t kmsg.DescribeShareGroupOffsetsRequestGroupTopic) shareOffsetsTopic {
	topic, message := shareOffsetsTopic{Topic: t.Topic}, errorMessage(topicDenied)
	for _, p := range t.Partitions {
		topic.Partitions = append(topic.Partitions,
			kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{Partition: p, StartOffset: -1,
				Lag: -1, ErrorCode: topicDenied, ErrorMessage: message})
	}
	return topic
}

// alterShareGroupOffsets omits the ID of a denied topic, which would reveal that it exists.
func (g *Guard) alterShareGroupOffsets(q *kmsg.AlterShareGroupOffsetsRequest) kmsg.Response {
	if !g.group(q.GroupID) {
		return &kmsg.AlterShareGroupOffsetsResponse{ErrorCode: groupDenied,
			ErrorMessage: errorMessage(groupDenied)}
	}
	var denied []kmsg.AlterShareGroupOffsetsResponseTopic
	allowed := func(t kmsg.AlterShareGroupOffsetsRequestTopic) bool { return g.topic(t.Topic) }
	for _, t := range removeDenied(&q.Topics, allowed) {
		topic := kmsg.AlterShareGroupOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.AlterShareGroupOffsetsResponseTopicPartition{
				Partition: p.Partition, ErrorCode: topicDenied, ErrorMessage: errorMessage(topicDenied)})
		}
		denied = append(denied, topic)
	}
	return amend(g, func(r *kmsg.AlterShareGroupOffsetsResponse) {
		if r.ErrorCode == 0 {
			r.Topics = append(denied, r.Topics...)
		}
	})
}

func (g *Guard) deleteShareGroupOffsets(q *kmsg.DeleteShareGroupOffsetsRequest) kmsg.Response {
	if !g.group(q.GroupID) {
		return &kmsg.DeleteShareGroupOffsetsResponse{ErrorCode: groupDenied,
			ErrorMessage: errorMessage(groupDenied)}
	}
	var denied []kmsg.DeleteShareGroupOffsetsResponseTopic
	allowed := func(t kmsg.DeleteShareGroupOffsetsRequestTopic) bool { return g.topic(t.Topic) }
	for _, t := range removeDenied(&q.Topics, allowed) {
		denied = append(denied, kmsg.DeleteShareGroupOffsetsResponseTopic{Topic: t.Topic,
			ErrorCode: topicDenied, ErrorMessage: errorMessage(topicDenied)})
	}
	return amend(g, func(r *kmsg.DeleteShareGroupOffsetsResponse) {
		if r.ErrorCode == 0 {
			r.Topics = append(denied, r.Topics...)
		}
	})
}
