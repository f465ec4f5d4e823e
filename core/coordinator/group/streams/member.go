package streams

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
	"odradek/core/order"
)

// member is the state of a group member. It exists as long as it has a metadata record, a target
// assignment record or a current assignment record.
type member struct {
	id       string
	metadata record.StreamsGroupMemberMetadataValue
	target   topology.Assignment
	current
	// These flags are set if the corresponding record exists.
	hasMetadata, hasTarget, hasCurrent bool
}

// current is a member's progress towards its target.
type current struct {
	epoch, previousEpoch kafka.MemberEpoch
	state                memberState
	// assigned is the current assignment. revoking holds the tasks whose revocation the member has not
	// yet confirmed. The member owns both sets.
	assigned, revoking topology.Assignment
	// since maps each owned active task to the epoch at which it was assigned. A task without an entry
	// was assigned at the current epoch. The map is immutable.
	since map[topology.TaskID]kafka.MemberEpoch
}

// memberState is a member's reconciliation state, numbered as in its current assignment record.
type memberState int8

const (
	stable memberState = 1
	// unrevoked means that the member must release tasks.
	unrevoked memberState = 2
	// unreleased means that other members must release tasks first.
	unreleased memberState = 3
)

func newMember(id string) *member { return &member{id: id, current: current{state: stable}} }

func (c *current) reconciledTo(epoch kafka.MemberEpoch) bool {
	return c.state == stable && c.epoch == epoch
}

func (c *current) assignedAt(id topology.TaskID) kafka.MemberEpoch {
	if epoch, found := c.since[id]; found {
		return epoch
	}
	return c.epoch
}

// covers reports whether all owned tasks are still assigned. A standby may have become active.
func (c *current) covers(owned *topology.Assignment) bool {
	extra := owned.Minus(c.assigned)
	return len(extra.Active) == 0 && len(extra.Standby.Without(c.assigned.Active.Has)) == 0
}

func (c *current) equal(other *current) bool {
	return c.epoch == other.epoch && c.previousEpoch == other.previousEpoch &&
		c.state == other.state && c.assigned.Equal(other.assigned) && c.revoking.Equal(other.revoking)
}

// updated returns a copy of the member with the metadata from a heartbeat. A null field in the
// request leaves the old value unchanged, except for the endpoint in a join.
func (m *member) updated(from coordinator.Client, q *kmsg.StreamsGroupHeartbeatRequest) *member {
	next := *m
	v := &next.metadata
	v.ClientID, v.ClientHost, v.RackID = from.ID, from.Host, cmp.Or(q.RackID, v.RackID)
	v.InstanceID = cmp.Or(q.InstanceID, v.InstanceID)
	if q.RebalanceTimeoutMillis != -1 {
		v.RebalanceTimeoutMs = q.RebalanceTimeoutMillis
	}
	if q.Topology != nil {
		v.TopologyEpoch, v.UserEndpoint = q.Topology.Epoch, nil
	}
	if q.ProcessID != nil {
		v.ProcessID = *q.ProcessID
	}
	if q.UserEndpoint != nil {
		v.UserEndpoint = &record.Endpoint{Host: q.UserEndpoint.Host, Port: q.UserEndpoint.Port}
	}
	if q.ClientTags != nil {
		v.ClientTags = nil
		for _, tag := range q.ClientTags {
			v.ClientTags = append(v.ClientTags, record.KeyValue{Key: tag.Key, Value: tag.Value})
		}
		order.Sort(v.ClientTags, func(a, b record.KeyValue) int { return cmp.Compare(a.Key, b.Key) })
	}
	return &next
}

// affectsAssignment reports whether an assignor could notice the change of a member's metadata.
// Other changes, such as a new host, let a static member restart without a rebalance.
func (m *member) affectsAssignment(before *member) bool {
	a, b := &m.metadata, &before.metadata
	return !before.hasMetadata || a.TopologyEpoch != b.TopologyEpoch || a.ProcessID != b.ProcessID ||
		orZero(a.RackID) != orZero(b.RackID) || !slices.Equal(a.ClientTags, b.ClientTags)
}

func (m *member) endpoint() record.Endpoint { return orZero(m.metadata.UserEndpoint) }

func orZero[T any](p *T) T { return *cmp.Or(p, new(T)) }
