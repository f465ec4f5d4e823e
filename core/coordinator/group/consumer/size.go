package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Approximate memory, apart from strings.
const (
	groupBytes    = 1536
	memberBytes   = 768
	protocolBytes = 64
	// topicBytes is a topic in an assignment or in the subscription counts.
	topicBytes = 80
	// ownedBytes is a partition in a current assignment, and targetBytes one in a target.
	ownedBytes  = 64
	targetBytes = 4
)

// Bytes returns the group's approximate memory, in constant time.
func (g *Group) Bytes() int {
	return groupBytes + g.counts.bytes + g.counts.lists.Bytes() + topicBytes*g.counts.names.Len()
}

// Growth returns the approximate memory that a heartbeat or JoinGroup adds with a new member or a
// longer subscription.
func (g *Group) Growth(q kmsg.Request) int {
	switch q := q.(type) {
	case *kmsg.JoinGroupRequest:
		if g.sender(q.MemberID, q.InstanceID) != nil {
			return 0
		}
		bytes := memberBytes
		for _, p := range q.Protocols {
			bytes += protocolBytes + len(p.Metadata)
		}
		return bytes
	case *kmsg.ConsumerGroupHeartbeatRequest:
		bytes := namelist.Bytes(q.SubscribedTopicNames)
		if m := g.sender(q.MemberID, q.InstanceID); m != nil {
			return bytes - namelist.Bytes(m.SubscribedTopicNames)
		}
		if kafka.MemberEpoch(q.MemberEpoch) == kafka.JoinEpoch {
			return memberBytes + bytes
		}
	}
	return 0
}

// sender returns the member that a request updates or replaces, or nil.
func (g *Group) sender(id string, instance *string) *member {
	m, found := g.members.Get(id)
	if !found && instance != nil {
		return g.staticMember(*instance)
	}
	return m
}

// TooLarge tells the group that a decision was discarded because its records exceed a batch. If it
// was a downgrade, the group keeps its type until empty, so that members can be removed. If it
// resolved regular expressions, their members get an error until a resolution is stored.
func (g *Group) TooLarge(records []record.Record, down *Downgrade) {
	if down != nil {
		g.downgradeTooLarge = true
	}
	for _, r := range records {
		if r, ok := r.(*record.ConsumerGroupRegularExpression); ok && r.Value != nil {
			g.regexTooLarge = true
		}
	}
}

// shrink replaces the maps of an empty group, because Go never shrinks a map.
func (g *Group) shrink() {
	if !g.Empty() {
		return
	}
	g.downgradeTooLarge = false
	g.counts.instances = map[string]string{}
	if len(g.counts.owners) == 0 {
		g.counts.owners = map[kafka.TopicPartition]int{}
	}
	if len(g.timers.set) == 0 {
		g.timers = newTimers()
	}
}

func (m *member) metadataSize() int {
	bytes := memberBytes + 2*len(m.id) + len(m.ClientID) + len(m.ClientHost) + len(m.regex()) +
		len(text(m.InstanceID)) + len(text(m.RackID))
	if m.classic() {
		for _, p := range m.ClassicMemberMetadata.SupportedProtocols {
			bytes += protocolBytes + len(p.Name) + len(p.Metadata)
		}
	}
	return bytes
}

func targetSize(set assign.Set) (bytes int) {
	for _, t := range set {
		bytes += topicBytes + targetBytes*len(t.Partitions)
	}
	return bytes
}
