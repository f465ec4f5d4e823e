package authorize

import (
	"slices"

	"odradek/core/acl"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (g *Guard) joinGroup(q *kmsg.JoinGroupRequest) kmsg.Response {
	return g.inGroup(&kmsg.JoinGroupRequest{}, q.Group) // a refusal does not repeat the member's id
}

func (g *Guard) heartbeat(q *kmsg.HeartbeatRequest) kmsg.Response { return g.inGroup(q, q.Group) }

func (g *Guard) leaveGroup(q *kmsg.LeaveGroupRequest) kmsg.Response { return g.inGroup(q, q.Group) }

func (g *Guard) syncGroup(q *kmsg.SyncGroupRequest) kmsg.Response { return g.inGroup(q, q.Group) }

// inGroup answers a request that needs a right to one group and nothing else.
func (g *Guard) inGroup(q kmsg.Request, id string) kmsg.Response {
	if !g.group(id) {
		return refuseGroups(q)
	}
	return g.handle()
}

func refuseGroups(q kmsg.Request) kmsg.Response {
	return group.Refuse(q, kafka.ErrGroupAuthorizationFailed)
}

// consumerGroupHeartbeat leaves regular expressions to the coordinator: see TopicFilter.
func (g *Guard) consumerGroupHeartbeat(q *kmsg.ConsumerGroupHeartbeatRequest) kmsg.Response {
	if !g.group(q.Group) {
		return refuseGroups(q)
	}
	for _, name := range q.SubscribedTopicNames {
		if !g.topic(name) {
			return group.Refuse(q, kafka.ErrTopicAuthorizationFailed)
		}
	}
	return g.handle()
}

// TopicFilter implements coordinator.TopicFilter. It never changes, so any shard may use it.
type TopicFilter struct {
	Authorizer acl.Authorizer
	Subject    acl.Subject
}

// MayDescribe reports whether the subject may describe a topic.
func (f *TopicFilter) MayDescribe(topic string) bool {
	action := acl.Action{Operation: acl.Describe, Resource: acl.Topic, Name: topic}
	return f.Authorizer.Authorize(&f.Subject, action).Allowed
}

func (g *Guard) listGroups(*kmsg.ListGroupsRequest) kmsg.Response {
	return amend(g, func(r *kmsg.ListGroupsResponse) {
		take(&r.Groups, func(one kmsg.ListGroupsResponseGroup) bool {
			return g.instead.Allowed || g.may(g.rights.Group, acl.Group, one.Group)
		})
	})
}

func (g *Guard) deleteGroups(q *kmsg.DeleteGroupsRequest) kmsg.Response {
	refused := refuseGroups(&kmsg.DeleteGroupsRequest{Groups: distinct(take(&q.Groups, g.group))})
	return amend(g, func(r *kmsg.DeleteGroupsResponse) {
		r.Groups = append(r.Groups, refused.(*kmsg.DeleteGroupsResponse).Groups...)
	})
}

func (g *Guard) describeGroups(q *kmsg.DescribeGroupsRequest) kmsg.Response {
	refused := refuseGroups(&kmsg.DescribeGroupsRequest{Groups: distinct(take(&q.Groups, g.group))})
	return amend(g, func(r *kmsg.DescribeGroupsResponse) {
		for i := range r.Groups {
			g.limitOperations(&r.Groups[i].AuthorizedOperations, acl.Group, r.Groups[i].Group)
		}
		r.Groups = append(refused.(*kmsg.DescribeGroupsResponse).Groups, r.Groups...)
	})
}

const hiddenTopics = "The group has described topic(s) that the client is not authorized to" +
	" describe."

func (g *Guard) consumerGroupDescribe(q *kmsg.ConsumerGroupDescribeRequest) kmsg.Response {
	refused := refuseGroups(
		&kmsg.ConsumerGroupDescribeRequest{Groups: distinct(take(&q.Groups, g.group))})
	hidden := func(t kmsg.AssignmentTopicPartition) bool { return !g.topic(t.Topic) }
	hasHidden := func(m kmsg.ConsumerGroupDescribeResponseGroupMember) bool {
		return slices.ContainsFunc(m.Assignment.TopicPartitions, hidden) ||
			slices.ContainsFunc(m.TargetAssignment.TopicPartitions, hidden)
	}
	return amend(g, func(r *kmsg.ConsumerGroupDescribeResponse) {
		for i := range r.Groups {
			one := &r.Groups[i]
			if slices.ContainsFunc(one.Members, hasHidden) {
				*one = kmsg.ConsumerGroupDescribeResponseGroup{Group: one.Group, ErrorCode: topicDenied,
					AuthorizedOperations: operationsNotAsked, ErrorMessage: kmsg.StringPtr(hiddenTopics)}
			}
			g.limitOperations(&one.AuthorizedOperations, acl.Group, one.Group)
		}
		r.Groups = append(refused.(*kmsg.ConsumerGroupDescribeResponse).Groups, r.Groups...)
	})
}
