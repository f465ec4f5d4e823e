package share

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Approximate memory, apart from strings.
const (
	groupBytes     = 768
	memberBytes    = 384
	topicBytes     = 64
	partitionBytes = 4
)

// Bytes returns the group's approximate memory, in constant time.
func (g *Group) Bytes() int { return groupBytes + g.bytes + g.lists.Bytes() }

// Growth returns the approximate memory that a heartbeat adds with a new member or a longer
// subscription.
func (g *Group) Growth(request kmsg.Request) int {
	q, ok := request.(*kmsg.ShareGroupHeartbeatRequest)
	if !ok {
		return 0
	}
	bytes := namelist.Bytes(q.SubscribedTopicNames)
	if m, found := g.members.Get(q.MemberID); found {
		return bytes - namelist.Bytes(m.SubscribedTopicNames)
	}
	if kafka.MemberEpoch(q.MemberEpoch) == kafka.JoinEpoch {
		return memberBytes + bytes
	}
	return 0
}

// sizeAt returns the memory of the value that the group holds for a record's key.
func (g *Group) sizeAt(r record.Record) (bytes int) {
	switch r := r.(type) {
	case *record.ShareGroupMemberMetadata:
		if m, ok := g.members.Get(r.MemberID); ok {
			bytes = memberBytes + 3*len(r.MemberID) + len(m.ClientID) + len(*cmp.Or(m.RackID, new("")))
		}
	case *record.ShareGroupTargetAssignmentMember:
		target, _ := g.targets.Get(r.MemberID)
		for _, t := range target {
			bytes += topicBytes + partitionBytes*len(t.Partitions)
		}
	case *record.ShareGroupCurrentMemberAssignment:
		for _, t := range g.currentOf(r.MemberID).AssignedPartitions {
			bytes += topicBytes + partitionBytes*len(t.Partitions)
		}
	case *record.ShareGroupStatePartitionMetadata:
		if l := g.listed; l != nil {
			for _, t := range slices.Concat(l.InitializingTopics, l.InitializedTopics, l.DeletingTopics) {
				// The summary has a second copy.
				bytes += 2*(topicBytes+partitionBytes*len(t.Partitions)) + len(t.TopicName)
			}
		}
	}
	return bytes
}

func (g *Group) verifySize() {
	bytes := 0
	for r := range g.Stored() {
		bytes += g.sizeAt(r)
	}
	assert.That(bytes == g.bytes, "the memory estimate matches the records")
	var lists namelist.Pool
	for _, m := range g.members.Entries() {
		lists.Add(m.SubscribedTopicNames, 1)
	}
	members := 0
	for list, users := range g.lists.Lists() {
		_, subscribers := lists.Find(list)
		assert.That(users == subscribers, "the users of a shared list are counted")
		members += users
	}
	assert.That(members == g.members.Len(), "every member uses one shared list")
}
