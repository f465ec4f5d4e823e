package streams

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/tasks"
	"odradek/core/kafka"
	"odradek/core/order"
)

// member is the state of a member. It exists as long as any of its three records does.
type member struct {
	id       string
	metadata record.StreamsGroupMemberMetadataValue
	target   tasks.Assignment
	current
	// These report which records exist.
	hasMetadata, hasTarget, hasCurrent bool
}

// current is a member's progress towards its target.
type current struct {
	epoch, previousEpoch kafka.MemberEpoch
	state                memberState
	// The member owns the assigned tasks, and those that it is revoking until it confirms that.
	assigned, revoking tasks.Assignment
	// since has the epoch at which each owned active task was assigned. It is never modified, and a
	// task without an entry was assigned at the present epoch.
	since map[tasks.ID]kafka.MemberEpoch
}

// memberState is numbered as in the record.
type memberState int8

const (
	stable memberState = 1
	// unrevoked waits for the member to release tasks.
	unrevoked memberState = 2
	// unreleased waits for other members to release tasks.
	unreleased memberState = 3
)

func newMember(id string) *member { return &member{id: id, current: current{state: stable}} }

func (c *current) reconciledTo(epoch kafka.MemberEpoch) bool {
	return c.state == stable && c.epoch == epoch
}

func (c *current) assignedAt(id tasks.ID) kafka.MemberEpoch { return cmp.Or(c.since[id], c.epoch) }

func (c *current) equal(other *current) bool {
	return c.epoch == other.epoch && c.previousEpoch == other.previousEpoch &&
		c.state == other.state && c.assigned.Equal(other.assigned) && c.revoking.Equal(other.revoking)
}

// updated returns a copy of the member with the metadata from a heartbeat, in which null means
// unchanged.
func (m *member) updated(from coordinator.Client, q *kmsg.StreamsGroupHeartbeatRequest) *member {
	next := *m
	v := &next.metadata
	v.ClientID, v.ClientHost, v.RackID = from.ID, from.Host, cmp.Or(q.RackID, v.RackID)
	if q.RebalanceTimeoutMillis != -1 {
		v.RebalanceTimeoutMs = q.RebalanceTimeoutMillis
	}
	if q.Topology != nil {
		v.TopologyEpoch = q.Topology.Epoch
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
