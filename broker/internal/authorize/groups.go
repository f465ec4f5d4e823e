package authorize

import (
	"slices"

	"odradek/core/acl"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (g *Guard) joinGroup(q *kmsg.JoinGroupRequest) kmsg.Response {
	// Pass an empty request, so that the error response does not echo the client's member ID.
	return g.handleIfGroupAllowed(&kmsg.JoinGroupRequest{}, q.Group)
}

func (g *Guard) heartbeat(q *kmsg.HeartbeatRequest) kmsg.Response {
	return g.handleIfGroupAllowed(q, q.Group)
}

func (g *Guard) leaveGroup(q *kmsg.LeaveGroupRequest) kmsg.Response {
	return g.handleIfGroupAllowed(q, q.Group)
}

func (g *Guard) syncGroup(q *kmsg.SyncGroupRequest) kmsg.Response {
	return g.handleIfGroupAllowed(q, q.Group)
}

// handleIfGroupAllowed handles a request that needs only a permission on one group.
func (g *Guard) handleIfGroupAllowed(q kmsg.Request, id string) kmsg.Response {
	if !g.group(id) {
		return denyGroups(q)
	}
	return g.handle()
}

func denyGroups(q kmsg.Request) kmsg.Response {
	return group.Reject(q, kafka.ErrGroupAuthorizationFailed)
}

// consumerGroupHeartbeat authorizes the subscribed topic names. The coordinator authorizes regular
// expression matches; see TopicFilter.
func (g *Guard) consumerGroupHeartbeat(q *kmsg.ConsumerGroupHeartbeatRequest) kmsg.Response {
	if !g.group(q.Group) {
		return denyGroups(q)
	}
	for _, name := range q.SubscribedTopicNames {
		if !g.topic(name) {
			return group.Reject(q, kafka.ErrTopicAuthorizationFailed)
		}
	}
	return g.handle()
}

// TopicFilter implements coordinator.TopicFilter. It is immutable, so any shard may use it.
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
		removeDenied(&r.Groups, func(group kmsg.ListGroupsResponseGroup) bool {
			return g.override.Allowed || g.may(g.permissions.Group, acl.Group, group.Group)
		})
	})
}

func (g *Guard) deleteGroups(q *kmsg.DeleteGroupsRequest) kmsg.Response {
	denied := denyGroups(&kmsg.DeleteGroupsRequest{Groups: distinct(removeDenied(&q.Groups, g.group))})
	return amend(g, func(r *kmsg.DeleteGroupsResponse) {
		r.Groups = append(r.Groups, denied.(*kmsg.DeleteGroupsResponse).Groups...)
	})
}

func (g *Guard) describeGroups(q *kmsg.DescribeGroupsRequest) kmsg.Response {
	denied := denyGroups(
		&kmsg.DescribeGroupsRequest{Groups: distinct(removeDenied(&q.Groups, g.group))})
	return amend(g, func(r *kmsg.DescribeGroupsResponse) {
		for i := range r.Groups {
			g.limitOperations(&r.Groups[i].AuthorizedOperations, acl.Group, r.Groups[i].Group)
		}
		r.Groups = append(denied.(*kmsg.DescribeGroupsResponse).Groups, r.Groups...)
	})
}

const hiddenTopics = "The group has described topic(s) that the client is not authorized to" +
	" describe."

func (g *Guard) consumerGroupDescribe(q *kmsg.ConsumerGroupDescribeRequest) kmsg.Response {
	denied := denyGroups(
		&kmsg.ConsumerGroupDescribeRequest{Groups: distinct(removeDenied(&q.Groups, g.group))})
	hidden := func(t kmsg.AssignmentTopicPartition) bool { return !g.topic(t.Topic) }
	hasHidden := func(m kmsg.ConsumerGroupDescribeResponseGroupMember) bool {
		return slices.ContainsFunc(m.Assignment.TopicPartitions, hidden) ||
			slices.ContainsFunc(m.TargetAssignment.TopicPartitions, hidden)
	}
	return amend(g, func(r *kmsg.ConsumerGroupDescribeResponse) {
		for i := range r.Groups {
			group := &r.Groups[i]
			if slices.ContainsFunc(group.Members, hasHidden) {
				*group = kmsg.ConsumerGroupDescribeResponseGroup{Group: group.Group, ErrorCode: topicDenied,
					AuthorizedOperations: operationsOmitted, ErrorMessage: kmsg.StringPtr(hiddenTopics)}
			}
			g.limitOperations(&group.AuthorizedOperations, acl.Group, group.Group)
		}
		r.Groups = append(denied.(*kmsg.ConsumerGroupDescribeResponse).Groups, r.Groups...)
	})
}
