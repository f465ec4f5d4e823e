package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Group describes a group of any type.
type Group struct {
	Name  string
	Type  string // Classic, Consumer, Share or Streams
	State string
	// Protocol is the protocol type of the members, such as "consumer" or "connect".
	Protocol string
	// Assignor is the client-side assignor of a classic group or the server-side assignor of a
	// consumer or streams group. It is empty until one is chosen.
	Assignor    string
	Coordinator kadm.BrokerDetail
	// Epoch and AssignmentEpoch are -1 in a classic group.
	Epoch, AssignmentEpoch int32
	Members                []Member
	// Partitions are sorted by topic and partition.
	Partitions []GroupPartition
	// Authorized lists the operations that the caller may perform. It is empty if unknown.
	Authorized []kadm.ACLOperation
	// Err is set if the group could not be described. It is kerr.GroupIDNotFound for an unknown
	// group.
	Err error
}

// Member is a member of a group.
type Member struct {
	ID         string
	InstanceID *string // nil unless the member is static
	Type       string  // the protocol that the member uses, named like Group.Type
	ClientID   string
	Host       string
	Rack       *string
	Epoch      *int32 // nil in a classic group
	// Subscribed lists the subscribed topics, followed by the subscription's regular expression, if
	// any, written as /PATTERN/.
	Subscribed []string
	// Assigned is the current assignment. Target is the assignment that the member is converging
	// to; it is nil in a classic or share group.
	Assigned, Target Assignment
}

// Active reports whether the group has members that could commit offsets.
func (g *Group) Active() bool { return g.Err == nil && g.State != "Empty" }

// IsConnect reports whether a protocol type belongs to Connect workers. Such a group has no lag,
// because its committed offsets are not consumer positions.
func IsConnect(protocol string) bool {
	return protocol == "connect" || protocol == "odradek-connect"
}

// DescribeCommitted returns the members and committed offsets of the named groups. Like Kafka's
// tools, it tries the consumer protocol first, and then the other group types. It queries only the
// coordinators; package lag adds the lag.
func DescribeCommitted(
	ctx context.Context, client *kgo.Client, names []string,
) (map[string]*Group, error) {
	adm, groups := kadm.NewClient(client), map[string]*Group{}
	if len(names) == 0 {
		return groups, nil // kadm would describe every group
	}
	consumer, err := adm.DescribeConsumerGroups(ctx, names...)
	var classic []string
	for _, name := range names {
		d, ok := consumer[name]
		if !ok || isOtherType(d.Err) {
			classic = append(classic, name)
			continue
		}
		groups[name] = fromConsumer(d)
	}
	if ctx.Err() != nil {
		return nil, wrap("describe groups", cmp.Or(err, ctx.Err()))
	}
	if len(classic) > 0 {
		described, err := adm.DescribeGroups(ctx, classic...)
		for _, name := range classic {
			d, ok := described[name]
			if !ok {
				return nil, wrap("describe group "+name, cmp.Or(err, ErrMissingResult))
			}
			groups[name] = fromClassic(d)
		}
	}
	findShareGroups(ctx, adm, groups)
	findStreamsGroups(ctx, client, groups)
	return groups, addOffsets(ctx, adm, groups)
}

// isOtherType reports whether a describe error means that there is no group of the requested type.
func isOtherType(err error) bool {
	return errors.Is(err, kerr.GroupIDNotFound) || errors.Is(err, kerr.UnsupportedVersion)
}

// groupsWhere returns the sorted names of the matching groups.
func groupsWhere(groups map[string]*Group, match func(*Group) bool) (names []string) {
	for name, g := range groups {
		if match(g) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func fromConsumer(d kadm.DescribedConsumerGroup) *Group {
	g := &Group{Name: d.Group, Type: "Consumer", Protocol: "consumer", State: d.State,
		Assignor: d.AssignorName, Coordinator: d.Coordinator, Epoch: d.Epoch,
		AssignmentEpoch: d.AssignmentEpoch, Authorized: d.AuthorizedOperations, Err: d.Err}
	for _, m := range d.Members {
		member := Member{ID: m.MemberID, InstanceID: m.InstanceID, Type: "Consumer",
			ClientID: m.ClientID, Host: trimHost(m.ClientHost), Rack: m.RackID,
			Epoch: new(m.MemberEpoch), Subscribed: slices.Sorted(slices.Values(m.SubscribedTopics)),
			Assigned: AssignmentOf(m.Assignment), Target: AssignmentOf(m.TargetAssignment)}
		if m.MemberType == 0 {
			member.Type = "Classic"
		}
		if m.SubscribedTopicRegex != nil && *m.SubscribedTopicRegex != "" {
			member.Subscribed = append(member.Subscribed, "/"+*m.SubscribedTopicRegex+"/")
		}
		g.Members = append(g.Members, member)
	}
	return g
}

func fromClassic(d kadm.DescribedGroup) *Group {
	g := &Group{Name: d.Group, Type: "Classic", Protocol: d.ProtocolType, State: d.State,
		Assignor: d.Protocol, Coordinator: d.Coordinator, Epoch: -1, AssignmentEpoch: -1,
		Authorized: d.AuthorizedOperations, Err: d.Err}
	if g.Err == nil && g.State == "Dead" { // how Kafka before 4.0 reports an unknown group
		g.Err = kerr.GroupIDNotFound
	}
	for _, m := range d.Members {
		member := Member{ID: m.MemberID, InstanceID: m.InstanceID, Type: "Classic",
			ClientID: m.ClientID, Host: trimHost(m.ClientHost), Assigned: Assignment{}}
		if joined, ok := m.Join.AsConsumer(); ok {
			member.Subscribed = slices.Sorted(slices.Values(joined.Topics))
			member.Rack = joined.Rack
		}
		if assigned, ok := m.Assigned.AsConsumer(); ok {
			set := kadm.TopicsSet{}
			for _, t := range assigned.Topics {
				set.Add(t.Topic, t.Partitions...)
			}
			member.Assigned = AssignmentOf(set)
		}
		g.Members = append(g.Members, member)
	}
	return g
}

// trimHost removes the slash that Java puts before an address.
func trimHost(host string) string { return strings.TrimPrefix(host, "/") }
