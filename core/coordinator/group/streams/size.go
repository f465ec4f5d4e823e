package streams

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Approximate memory, apart from strings.
const (
	groupBytes  = 3072
	memberBytes = 1024
	tagBytes    = 48
	// A task in a target assignment, in a current assignment and its indexes, in a member's report,
	// and in the list of former owners.
	targetBytes = 32
	ownedBytes  = 224
	offsetBytes = 48
	formerBytes = 128
	// A subtopology and one of its topics, with their indexes and layout.
	subtopologyBytes = 384
	topicBytes       = 224
)

// Bytes returns the group's approximate memory, in constant time.
func (g *Group) Bytes() int {
	return groupBytes + g.bytes + g.topologyBytes + g.description.bytes +
		formerBytes*len(g.owners.former)
}

// Growth returns the approximate memory that a joining member adds.
func (g *Group) Growth(request kmsg.Request) int {
	q, ok := request.(*kmsg.StreamsGroupHeartbeatRequest)
	if !ok || kafka.MemberEpoch(q.MemberEpoch) != kafka.JoinEpoch || g.members.Has(q.MemberID) {
		return 0
	}
	if q.InstanceID != nil {
		if holder, _ := g.staticMember(q); holder != nil {
			return 0
		}
	}
	return memberBytes + progress{q.TaskOffsets, q.TaskEndOffsets}.size()
}

func (m *member) size() int {
	bytes := targetBytes * (len(m.target.Active) + len(m.target.Standby))
	bytes += ownedBytes * (len(m.assigned.Active) + len(m.assigned.Standby))
	bytes += ownedBytes * (len(m.revoking.Active) + len(m.revoking.Standby))
	if !m.hasMetadata {
		return bytes
	}
	v := &m.metadata
	bytes += memberBytes + len(m.id) + len(v.ClientID) + len(v.ProcessID) + len(m.endpoint().Host)
	bytes += len(orZero(v.InstanceID)) + len(orZero(v.RackID))
	for _, tag := range v.ClientTags {
		bytes += tagBytes + len(tag.Key) + len(tag.Value)
	}
	return bytes
}

func (p progress) size() int { return offsetBytes * (len(p.offsets) + len(p.endOffsets)) }

func topologySize(value *record.StreamsGroupTopologyValue) int {
	if value == nil {
		return 0
	}
	r := record.StreamsGroupTopology{Value: value}
	bytes := len(r.AppendValue(nil))
	for _, s := range value.Subtopologies {
		topics := len(s.SourceTopics) + len(s.RepartitionSinkTopics) + len(s.RepartitionSourceTopics) +
			len(s.StateChangelogTopics)
		bytes += subtopologyBytes + topicBytes*topics
	}
	return bytes
}
