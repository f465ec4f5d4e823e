package classic

import (
	"odradek/core/coordinator/group/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Approximate memory, apart from strings and metadata.
const (
	groupBytes    = 640
	memberBytes   = 512
	protocolBytes = 64
	pendingBytes  = 160
)

// Bytes returns the group's approximate memory, in constant time. The members and the stored record
// share their metadata. Equal metadata counts for each member, because the leader's response and a
// load need every copy.
func (g *Group) Bytes() int {
	return groupBytes + len(g.protocolType) + max(g.liveBytes, g.storedBytes) + g.subscribedBytes
}

// Growth returns the approximate memory that a JoinGroup adds with a new member. An existing member
// can always rejoin, because its metadata includes the partitions that it owns.
func (g *Group) Growth(request kmsg.Request) int {
	q, ok := request.(*kmsg.JoinGroupRequest)
	switch {
	case !ok:
		return memberBytes // a member of another protocol converts the group
	case q.MemberID != "" && !g.pending.Has(q.MemberID):
		return 0
	case q.InstanceID != nil && g.static[*q.InstanceID] != "":
		return 0
	}
	bytes := memberBytes
	for _, p := range q.Protocols {
		bytes += protocolBytes + len(p.Name) + len(p.Metadata)
	}
	// A member that replaces one of the stored generation adds nothing to Bytes.
	return min(bytes, g.liveBytes+bytes-g.storedBytes)
}

func (g *Group) setAssignment(m *member, assignment []byte) {
	g.liveBytes += len(assignment) - len(m.assignment)
	m.assignment = assignment
}

// shrink replaces the indexes of a group without members, because Go never shrinks a map.
func (g *Group) shrink() {
	g.members = nil
	g.lastProtocols = nil
	g.byID = map[string]*member{}
	g.static = map[string]string{}
	g.supported = map[string]int{}
}

func (m *member) size() int {
	bytes := memberBytes + len(m.memberID) + len(m.clientID) + len(m.assignment)
	for _, p := range m.protocols {
		bytes += protocolBytes + len(p.Name) + len(p.Metadata)
	}
	return bytes
}

func storedSize(value *record.GroupMetadataValue) int {
	if value == nil {
		return 0
	}
	r := record.GroupMetadata{Value: value}
	return r.ValueBytesMin() + (memberBytes+protocolBytes)*len(value.Members)
}
