package admin

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// findStreamsGroups looks up, as streams groups, the entries of groups that were not found under
// another group type, and replaces each entry that it finds. kgo does not route
// StreamsGroupDescribe, so each request is sent to the coordinator that is already recorded in the
// entry.
func findStreamsGroups(ctx context.Context, client *kgo.Client, groups map[string]*Group) {
	byCoordinator := map[int32][]string{}
	for _, name := range groupsWhere(groups, func(g *Group) bool { return isOtherType(g.Err) }) {
		id := groups[name].Coordinator.NodeID
		byCoordinator[id] = append(byCoordinator[id], name)
	}
	for id, names := range byCoordinator {
		request := kmsg.StreamsGroupDescribeRequest{Groups: names, IncludeAuthorizedOperations: true}
		response, err := request.RequestWith(ctx, client.Broker(int(id)))
		if err != nil {
			continue // older brokers lack the API
		}
		for _, d := range response.Groups {
			if old := groups[d.Group]; old != nil && !isOtherType(kerr.ErrorForCode(d.ErrorCode)) {
				groups[d.Group] = fromStreams(d, old.Coordinator)
			}
		}
	}
}

// fromStreams converts the description of a streams group to a Group. A member's assignment lists
// the partitions that its active tasks consume.
func fromStreams(d kmsg.StreamsGroupDescribeResponseGroup, coordinator kadm.BrokerDetail) *Group {
	g := &Group{Name: d.Group, Type: "Streams", Protocol: "streams", State: d.State,
		Coordinator: coordinator, Epoch: d.Epoch, AssignmentEpoch: d.AssignmentEpoch,
		Authorized: kadm.DecodeACLOperations(d.AuthorizedOperations),
		Err:        kerr.ErrorForCode(d.ErrorCode)}
	if d.AssignorName != nil {
		g.Assignor = *d.AssignorName
	}
	sources := map[string][]string{}
	var subscribed []string
	if d.Topology != nil {
		for _, s := range d.Topology.Subtopologies {
			topics := slices.Clone(s.SourceTopics)
			for _, t := range s.RepartitionSourceTopics {
				topics = append(topics, t.Topic)
			}
			sources[s.SubtopologyID], subscribed = topics, append(subscribed, topics...)
		}
	}
	slices.Sort(subscribed)
	partitions := func(a kmsg.StreamsAssignment) Assignment {
		set := kadm.TopicsSet{}
		for _, tasks := range a.ActiveTasks {
			for _, topic := range sources[tasks.SubtopologyID] {
				set.Add(topic, tasks.Partitions...)
			}
		}
		return AssignmentOf(set)
	}
	for _, m := range d.Members {
		g.Members = append(g.Members, Member{ID: m.MemberID, InstanceID: m.InstanceID, Type: g.Type,
			ClientID: m.ClientID, Host: trimHost(m.ClientHost), Rack: m.RackID, Epoch: new(m.MemberEpoch),
			Subscribed: subscribed, Assigned: partitions(m.Assignment),
			Target: partitions(m.TargetAssignment)})
	}
	return g
}
