package generate

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupsMax is the number of classic group IDs per client.
const groupsMax = 3

// groupName returns one of the client's classic group IDs. The group need not exist.
func (a *Generator) groupName() string {
	return fmt.Sprint(a.state.Prefix, "group-", a.draw.Below(groupsMax))
}

// anyGroupName returns a group ID of either protocol.
func (a *Generator) anyGroupName() string {
	if a.draw.OneIn(3) {
		return a.consumersName()
	}
	return a.groupName()
}

// groupNames returns one or two group IDs.
func (a *Generator) groupNames() []string {
	names := []string{a.anyGroupName()}
	if a.draw.OneIn(3) {
		names = append(names, a.anyGroupName())
	}
	return names
}

// groups generates group requests.
func (a *Generator) groups(key, version int16) kmsg.Request {
	switch key {
	case wire.KeyFindCoordinator:
		q := kmsg.NewPtrFindCoordinatorRequest()
		q.CoordinatorKey, q.CoordinatorKeys = a.groupName(), a.groupNames()
		if share := a.draw.Fork("share group"); share.OneIn(4) {
			q.CoordinatorType = 2
			q.CoordinatorKeys = append(q.CoordinatorKeys, q.CoordinatorKey+":an-id:0")
		}
		return q
	case wire.KeyJoinGroup, wire.KeySyncGroup, wire.KeyHeartbeat, wire.KeyLeaveGroup:
		return a.aboutMembers(key)
	case wire.KeyConsumerGroupHeartbeat, wire.KeyConsumerGroupDescribe:
		return a.consumers(key)
	case wire.KeyOffsetCommit:
		return a.offsetCommit()
	case wire.KeyOffsetFetch:
		return a.offsetFetch(version)
	case wire.KeyOffsetDelete:
		return a.offsetDelete()
	case wire.KeyDeleteGroups:
		q := kmsg.NewPtrDeleteGroupsRequest()
		q.Groups = a.groupNames()
		return q
	case wire.KeyListGroups:
		q := kmsg.NewPtrListGroupsRequest()
		if a.draw.OneIn(2) {
			q.StatesFilter = []string{oneOf(a.draw, []string{"Empty", "stable", "Dead", "Assigning",
				"PreparingRebalance", "CompletingRebalance", "reconciling"})}
		}
		if a.draw.OneIn(3) {
			q.TypesFilter = []string{oneOf(a.draw, []string{"classic", "Consumer", "share"})}
		}
		return q
	case wire.KeyDescribeGroups:
		q := kmsg.NewPtrDescribeGroupsRequest()
		q.Groups, q.IncludeAuthorizedOperations = a.groupNames(), a.draw.OneIn(3)
		return q
	}
	return nil
}

// someTopic returns a random topic name, with its ID and partition count if it exists.
func (a *Generator) someTopic() (name string, id [16]byte, partitions int) {
	name = a.topicName()
	for _, t := range a.state.Topics {
		if t.Name == name {
			return name, t.ID, len(t.Partitions)
		}
	}
	return name, [16]byte{}, 1
}

// group returns a copy of the named group, or an empty group. It omits members whose IDs the client
// has not received yet, because the client cannot send requests for them.
func (a *Generator) group(name string) *model.Group {
	for _, g := range a.state.Groups {
		if g.Name == name {
			known := *g
			known.Members = slices.DeleteFunc(slices.Clone(g.Members),
				func(m *model.GroupMember) bool { return !model.IsAssigned(m.ID) })
			known.Invited = slices.DeleteFunc(slices.Clone(g.Invited),
				func(m *model.Invited) bool { return !model.IsAssigned(m.ID) })
			return &known
		}
	}
	return &model.Group{Name: name}
}

func (a *Generator) offsetCommit() kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Group = a.anyGroupName()
	g := a.group(q.Group)
	if len(g.Members) > 0 && !a.draw.OneIn(4) {
		one := oneOf(a.draw, g.Members)
		q.MemberID, q.InstanceID, q.Generation = one.ID, one.InstanceID, a.generation(g)
	}
	if c := g.Consumers; c != nil && len(c.Members) > 0 && !a.draw.OneIn(4) {
		one := oneOf(a.draw, c.Members)
		q.MemberID, q.Generation = one.ID, one.Epoch
		if a.draw.OneIn(4) {
			q.Generation = one.PreviousEpoch
		}
	}
	for range 1 + a.draw.Below(2) {
		t := kmsg.NewOffsetCommitRequestTopic()
		partitions := 0
		t.Topic, t.TopicID, partitions = a.someTopic()
		for range 1 + a.draw.Below(2) {
			p := kmsg.NewOffsetCommitRequestTopicPartition()
			p.Partition, p.Offset = int32(a.draw.Below(uint64(partitions))), int64(a.draw.Below(1000))
			p.LeaderEpoch = int32(a.draw.Below(3)) - 1
			if !a.draw.OneIn(3) {
				p.Metadata = kmsg.StringPtr(fmt.Sprint("commit ", a.draw.Below(1000)))
			}
			if long := a.draw.Fork("long metadata"); long.OneIn(16) {
				p.Metadata = longMetadata(&long)
			}
			t.Partitions = append(t.Partitions, p)
		}
		q.Topics = append(q.Topics, t)
	}
	return q
}

// longMetadata returns offset metadata near the size limit, which counts UTF-16 code units.
func longMetadata(draw *chance.Stream) *string {
	const charactersMax = 4096
	letter := oneOf(draw, []string{"x", "\u00fc", "\U0001F40C"})
	count := charactersMax - 1 + int(draw.Below(3))
	if len(letter) == 4 {
		count /= 2
	}
	text := strings.Repeat(letter, count)
	return &text
}

func (a *Generator) offsetFetch(version int16) kmsg.Request {
	q := kmsg.NewPtrOffsetFetchRequest()
	q.RequireStable = a.draw.OneIn(4)
	for _, name := range a.groupNames() {
		g := kmsg.NewOffsetFetchRequestGroup()
		g.Group = name
		if c := a.group(name).Consumers; c != nil && len(c.Members) > 0 && a.draw.OneIn(2) {
			one := oneOf(a.draw, c.Members)
			g.MemberID, g.MemberEpoch = &one.ID, one.Epoch
		}
		for range a.draw.Below(3) {
			t := kmsg.NewOffsetFetchRequestGroupTopic()
			partitions := 0
			t.Topic, t.TopicID, partitions = a.someTopic()
			for i := range partitions {
				t.Partitions = append(t.Partitions, int32(i))
			}
			g.Topics = append(g.Topics, t)
		}
		q.Groups = append(q.Groups, g)
	}
	first := &q.Groups[0]
	q.Group = first.Group
	if version < 2 || first.Topics != nil {
		q.Topics = []kmsg.OffsetFetchRequestTopic{} // from version 2, null means all topics
	}
	for _, t := range first.Topics {
		q.Topics = append(q.Topics, kmsg.OffsetFetchRequestTopic{Topic: t.Topic,
			Partitions: t.Partitions})
	}
	return q
}

func (a *Generator) offsetDelete() kmsg.Request {
	q := kmsg.NewPtrOffsetDeleteRequest()
	q.Group = a.anyGroupName()
	t := kmsg.NewOffsetDeleteRequestTopic()
	partitions := 0
	t.Topic, _, partitions = a.someTopic()
	p := kmsg.NewOffsetDeleteRequestTopicPartition()
	p.Partition = int32(a.draw.Below(uint64(partitions)))
	t.Partitions = append(t.Partitions, p)
	q.Topics = append(q.Topics, t)
	return q
}
