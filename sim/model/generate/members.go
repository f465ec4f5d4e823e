package generate

import (
	"fmt"
	"slices"

	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// instancesMax is the number of instance IDs for static members.
const instancesMax = 2

// Members generates concurrent requests from one group's members. Each request needs its own
// connection, because JoinGroup and SyncGroup requests wait for each other. Some members send
// nothing, and some are new.
func Members(draw *chance.Stream, state *model.Kafka) []kmsg.Request {
	all := members(draw, state)
	for i := range all {
		all[i] = asSent(all[i])
	}
	return all
}

func members(draw *chance.Stream, state *model.Kafka) []kmsg.Request {
	a := &Generator{draw: draw, state: state}
	if draw.OneIn(2) {
		return a.concurrentHeartbeats()
	}
	g := a.group(a.groupName())
	var all []kmsg.Request
	for _, one := range g.Members {
		if !draw.OneIn(8) {
			all = append(all, a.next(g, one))
		}
	}
	for _, one := range g.Invited {
		if !draw.OneIn(4) {
			all = append(all, a.join(g, one.ID, nil))
		}
	}
	if len(all) == 0 || draw.OneIn(3) {
		all = append(all, a.joinNew(g))
	}
	return all
}

// next returns the request that a well-behaved member would send next, or occasionally a random
// one.
func (a *Generator) next(g *model.Group, one *model.GroupMember) kmsg.Request {
	switch {
	case a.draw.OneIn(8):
		return a.member([]int16{wire.KeyJoinGroup, wire.KeySyncGroup, wire.KeyHeartbeat,
			wire.KeyLeaveGroup}[a.draw.Below(4)], g, one)
	case g.State == model.PreparingRebalance:
		return a.member(wire.KeyJoinGroup, g, one)
	case g.State == model.CompletingRebalance:
		return a.member(wire.KeySyncGroup, g, one)
	}
	return a.member(wire.KeyHeartbeat, g, one)
}

// aboutMembers generates a request from a member or a non-member.
func (a *Generator) aboutMembers(key int16) kmsg.Request {
	g := a.group(a.groupName())
	if len(g.Members) > 0 && !a.draw.OneIn(8) {
		return a.member(key, g, oneOf(a.draw, g.Members))
	}
	if key == wire.KeyJoinGroup {
		return a.joinNew(g)
	}
	return a.member(key, g, &model.GroupMember{ID: oneOf(a.draw, []string{"", "nobody"})})
}

func (a *Generator) joinNew(g *model.Group) kmsg.Request {
	if a.draw.OneIn(3) {
		instance := fmt.Sprint("instance-", a.draw.Below(instancesMax))
		return a.join(g, "", &instance)
	}
	return a.join(g, "", nil)
}

// member generates a member's request for an API in a random version.
func (a *Generator) member(key int16, g *model.Group, one *model.GroupMember) kmsg.Request {
	version := a.version(key)
	switch key {
	case wire.KeyJoinGroup:
		return a.join(g, one.ID, one.InstanceID)
	case wire.KeySyncGroup:
		return a.sync(g, one, version)
	case wire.KeyHeartbeat:
		q := kmsg.NewPtrHeartbeatRequest()
		q.Version, q.Group, q.MemberID, q.InstanceID = version, g.Name, one.ID, one.InstanceID
		q.Generation = a.generation(g)
		return q
	}
	q := kmsg.NewPtrLeaveGroupRequest()
	q.Version, q.Group, q.MemberID = version, g.Name, one.ID
	leaves := kmsg.NewLeaveGroupRequestMember()
	leaves.MemberID, leaves.InstanceID = one.ID, one.InstanceID
	q.Members = append(q.Members, leaves)
	return q
}

// version returns a random supported version of an API.
func (a *Generator) version(key int16) int16 {
	api, _ := wire.Lookup(key)
	return api.ServedFrom + int16(a.draw.Below(uint64(api.Max-api.ServedFrom)+1))
}

// generation returns the group's generation, or occasionally the previous one.
func (a *Generator) generation(g *model.Group) int32 {
	if a.draw.OneIn(8) {
		return g.Generation - 1
	}
	return g.Generation
}

// sessionsMillis lists the session timeouts to request. With the shortest, the session expires
// before the member's next request. With the longest, it outlasts a broker restart.
var sessionsMillis = []int32{1, 2, 3, 500, 2_000, 5_000}

// join generates a JoinGroup. Its rebalance timeout is short, because other members may never join.
func (a *Generator) join(g *model.Group, id string, instance *string) kmsg.Request {
	q := kmsg.NewPtrJoinGroupRequest()
	q.Version = a.version(wire.KeyJoinGroup)
	if instance != nil {
		q.Version = max(q.Version, 5)
	}
	q.Group, q.MemberID, q.InstanceID = g.Name, id, instance
	q.SessionTimeoutMillis = max(oneOf(a.draw, sessionsMillis),
		int32(a.state.Setting("group.min.session.timeout.ms")))
	q.RebalanceTimeoutMillis = 100 * int32(1+a.draw.Below(5))
	q.ProtocolType = "consumer"
	for _, name := range []string{"range", "sticky", "range"}[a.draw.Below(2):][:1+a.draw.Below(2)] {
		metadata := kmsg.NewConsumerMemberMetadata()
		metadata.Topics = []string{a.topicName()}
		p := kmsg.NewJoinGroupRequestProtocol()
		p.Name, p.Metadata = name, metadata.AppendTo(nil)
		q.Protocols = append(q.Protocols, p)
	}
	a.varyJoin(q, g)
	return q
}

// varyJoin sometimes changes the protocol type to Kafka Connect's, or makes the subscription
// undecodable.
func (a *Generator) varyJoin(q *kmsg.JoinGroupRequest, g *model.Group) {
	draw := a.draw.Fork("join otherwise")
	if len(g.Members) > 0 && g.ProtocolType != "" && !draw.OneIn(8) {
		q.ProtocolType = g.ProtocolType
	} else if draw.OneIn(8) {
		q.ProtocolType = "connect"
	}
	if !draw.OneIn(8) {
		return
	}
	for i := range q.Protocols {
		metadata := &q.Protocols[i].Metadata
		*metadata = oneOf(&draw, [][]byte{nil, {0}, {0xff, 0xff, 0, 0}, (*metadata)[:len(*metadata)-5]})
	}
}

// sync generates a SyncGroup. It always has assignments, which the coordinator ignores unless the
// sender is the leader.
func (a *Generator) sync(g *model.Group, one *model.GroupMember, version int16) kmsg.Request {
	q := kmsg.NewPtrSyncGroupRequest()
	q.Version, q.Group, q.MemberID, q.InstanceID = version, g.Name, one.ID, one.InstanceID
	q.Generation, q.Protocol = a.generation(g), g.Protocol
	if g.ProtocolType != "" {
		q.ProtocolType = kmsg.StringPtr(g.ProtocolType)
	}
	for _, other := range g.Members {
		if a.draw.OneIn(8) {
			continue
		}
		part := kmsg.NewSyncGroupRequestGroupAssignment()
		part.MemberID = other.ID
		part.MemberAssignment = fmt.Append(nil, "part ", a.draw.Below(1000))
		q.GroupAssignment = append(q.GroupAssignment, part)
	}
	return q
}

// dedupeProtocols removes duplicate protocols from a JoinGroup. Duplicates make Apache Kafka stop
// responding to the whole group.
func dedupeProtocols(q *kmsg.JoinGroupRequest) {
	var once []kmsg.JoinGroupRequestProtocol
	for _, p := range q.Protocols {
		if !slices.ContainsFunc(once,
			func(other kmsg.JoinGroupRequestProtocol) bool { return other.Name == p.Name }) {
			once = append(once, p)
		}
	}
	q.Protocols = once
}
