package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Group is one of the client's groups. It exists from its first offset commit or join until it is
// deleted or cleaned up for being empty.
type Group struct {
	Name string
	// Offsets holds the committed offsets. Open holds the offsets of unfinished transactions, oldest
	// first.
	Offsets []*GroupOffset
	Open    []*OpenOffset
	// Since, SinceWall and SinceAged are the monotonic time, the broker's wall-clock time and
	// Exchange.Aged when the group was created. They give an upper bound on the age of its offsets,
	// which decides whether they may have expired.
	Since     kafka.Instant
	SinceWall kafka.Timestamp
	SinceAged int64
	Membership
	// Consumers is set for a consumer-protocol group, whose Membership is then empty.
	Consumers *Consumers
	// Restart is set while it is unknown which state the group had at the last broker restart.
	Restart *Restart
}

// GroupOffset is a group's committed offset for a partition.
type GroupOffset struct {
	Topic       string
	TopicID     kafka.TopicID
	Partition   int32
	Offset      int64
	LeaderEpoch int32
	Metadata    string
	// TopicDeleted is set once the topic has been deleted. The offset is removed soon after.
	TopicDeleted bool
	// KeptMillis is the requested retention time, or -1 for the default.
	KeptMillis int64
}

// handleGroups dispatches group requests.
func (k *Kafka) handleGroups(x *Exchange) kmsg.Response {
	switch q := x.Request.(type) {
	case *kmsg.FindCoordinatorRequest:
		return k.findCoordinator(x, q)
	case *kmsg.OffsetCommitRequest:
		return k.offsetCommit(x, q)
	case *kmsg.OffsetFetchRequest:
		return k.offsetFetch(x, q)
	case *kmsg.OffsetDeleteRequest:
		return k.offsetDelete(x, q)
	case *kmsg.DeleteGroupsRequest:
		return k.deleteGroups(x, q)
	case *kmsg.ListGroupsRequest:
		return k.listGroups(x, q)
	case *kmsg.DescribeGroupsRequest:
		return k.describeGroups(x, q)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return k.consumerHeartbeat(x, q)
	case *kmsg.ConsumerGroupDescribeRequest:
		return k.consumerGroupDescribe(x, q)
	case *kmsg.JoinGroupRequest:
		return k.joinGroup(x, q)
	case *kmsg.SyncGroupRequest:
		return k.syncGroup(x, q)
	case *kmsg.HeartbeatRequest:
		return k.heartbeat(x, q)
	case *kmsg.LeaveGroupRequest:
		return k.leaveGroup(x, q)
	}
	return nil
}

// group returns the named group, or nil.
func (k *Kafka) group(name string) *Group {
	for _, g := range k.Groups {
		if g.Name == name {
			return g
		}
	}
	return nil
}

// tracks reports whether the model tracks a group: the client owns it, and it is not in Unfollowed.
// Responses about other groups are accepted unchecked.
func (k *Kafka) tracks(group string) bool {
	return k.Owns(group) && !slices.Contains(k.Unfollowed, group)
}

// checksGroup reports whether the part of x's response about a group is checked.
func (k *Kafka) checksGroup(x *Exchange, group string) bool {
	return k.tracks(group) && (x.Only == "" || x.Only == group)
}

// untrack stops tracking a group.
func (k *Kafka) untrack(group string) {
	if g := k.group(group); g != nil {
		k.removeGroup(g)
	}
	if k.tracks(group) {
		k.Unfollowed = append(k.Unfollowed, group)
	}
}

// groupOrNew returns the named group, creating it if necessary.
func (k *Kafka) groupOrNew(x *Exchange, name string) *Group {
	if g := k.group(name); g != nil {
		return g
	}
	k.Groups = append(k.Groups, &Group{Name: name, Since: x.Called, SinceWall: x.WallFrom,
		SinceAged: x.Aged, Membership: Membership{State: Empty}})
	return k.Groups[len(k.Groups)-1]
}

func (k *Kafka) removeGroup(gone *Group) {
	k.Groups = slices.DeleteFunc(k.Groups, func(g *Group) bool { return g == gone })
}

// arrange puts the expected entries in the observed order, for lists whose order is unspecified. If
// the request lists a key twice, Kafka returns its entry twice, but a response with only one such
// entry is also accepted.
func arrange[T any, K comparable](expected, seen []T, key func(*T) K) []T {
	var arranged []T
	used := make([]bool, len(expected))
	has := func(wanted K) bool {
		return slices.ContainsFunc(arranged, func(one T) bool { return key(&one) == wanted })
	}
	for i := range seen {
		for j := range expected {
			if !used[j] && key(&expected[j]) == key(&seen[i]) {
				used[j], arranged = true, append(arranged, expected[j])
				break
			}
		}
	}
	for j := range expected {
		if !used[j] && !has(key(&expected[j])) {
			arranged = append(arranged, expected[j])
		}
	}
	return arranged
}
