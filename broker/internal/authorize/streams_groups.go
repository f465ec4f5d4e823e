package authorize

import (
	"slices"

	"odradek/core/acl"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsGroupHeartbeat authorizes the group and the topics of its topology. The handler checks the
// permission to create internal topics, because only it knows which of them do not exist yet.
func (g *Guard) streamsGroupHeartbeat(q *kmsg.StreamsGroupHeartbeatRequest) kmsg.Response {
	hasHidden := func(s kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) bool {
		return g.deniesAny(slices.Concat(s.SourceTopics, s.RepartitionSinkTopics),
			slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics))
	}
	switch {
	case !g.group(q.Group):
		return denyGroups(q)
	case q.Topology != nil && slices.ContainsFunc(q.Topology.Subtopologies, hasHidden):
		return group.Reject(q, kafka.ErrTopicAuthorizationFailed)
	}
	return g.handle()
}

func (g *Guard) streamsDescriptionUpdate(
	q *kmsg.StreamsGroupTopologyDescriptionUpdateRequest) kmsg.Response {
	return g.handleIfGroupAllowed(q, q.Group)
}

func (g *Guard) streamsGroupDescribe(q *kmsg.StreamsGroupDescribeRequest) kmsg.Response {
	denied := denyGroups(&kmsg.StreamsGroupDescribeRequest{Groups: removeDenied(&q.Groups, g.group)})
	hasHidden := func(s kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology) bool {
		return g.deniesAny(slices.Concat(s.SourceTopics, s.RepartitionSinkTopics),
			slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics))
	}
	return amend(g, func(r *kmsg.StreamsGroupDescribeResponse) {
		for i := range r.Groups {
			group := &r.Groups[i]
			if group.Topology != nil && slices.ContainsFunc(group.Topology.Subtopologies, hasHidden) ||
				g.deniesDescription(group.TopologyDescription) {
				*group = kmsg.StreamsGroupDescribeResponseGroup{Group: group.Group, ErrorCode: topicDenied,
					AuthorizedOperations: operationsOmitted, ErrorMessage: kmsg.StringPtr(
						"The described group uses topics that the client is not authorized to describe.")}
			}
			g.limitOperations(&group.AuthorizedOperations, acl.Group, group.Group)
		}
		r.Groups = append(denied.(*kmsg.StreamsGroupDescribeResponse).Groups, r.Groups...)
	})
}

// deniesDescription reports whether a topology description names a topic that the caller may not
// describe. Unlike the topology, it includes the output topics and those of global stores.
func (g *Guard) deniesDescription(
	d *kmsg.StreamsGroupDescribeResponseGroupTopologyDescription) bool {
	if d == nil {
		return false
	}
	hidden := func(n kmsg.TopologyDescriptionNode) bool {
		return g.deniesAny(n.SourceTopics, nil) || n.SinkTopic != nil && g.deniesTopic(*n.SinkTopic)
	}
	return slices.ContainsFunc(d.Subtopologies, func(s kmsg.TopologyDescriptionSubtopology) bool {
		return slices.ContainsFunc(s.Nodes, hidden)
	}) || slices.ContainsFunc(d.GlobalStores, func(s kmsg.TopologyDescriptionGlobalStore) bool {
		return hidden(s.Source)
	})
}

// deniesAny reports whether the caller lacks the API's permission for any of the topics.
func (g *Guard) deniesAny(names []string, internal []kmsg.TopicInfo) bool {
	return slices.ContainsFunc(names, g.deniesTopic) ||
		slices.ContainsFunc(internal, func(t kmsg.TopicInfo) bool { return !g.topic(t.Topic) })
}
