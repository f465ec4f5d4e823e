package group

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
)

// Share is the type of share groups (KIP-932).
const Share Type = "share"

// shareGroup adapts a share group to Group. It has no committed offsets and never expires.
type shareGroup struct {
	*share.Group
	topics func() Topics
}

var _ Group = shareGroup{}

// Type implements Group.
func (g shareGroup) Type() Type { return Share }

// ProtocolType implements Group.
func (g shareGroup) ProtocolType() string { return string(Share) }

// Begin implements Group. It does nothing: replaying a member's record has already set a timer, and
// the member's session starts when that timer fires.
func (g shareGroup) Begin(*Step) {}

// Expired implements Group.
func (g shareGroup) Expired(s *Step, _ *timer.Timer) {
	g.Expire(s.share(g.ID()), s.coordinator.capacity(s.Decision))
}

// MayCommit implements Group.
func (g shareGroup) MayCommit(*Step, offset.Committer, []offset.CommitTopic) kafka.ErrorCode {
	return kafka.ErrGroupIDNotFound
}

// MayFetch implements Group. As for an unknown group, the response has no offsets.
func (g shareGroup) MayFetch(*string, kafka.MemberEpoch) kafka.ErrorCode { return kafka.None }

// MayDeleteOffsets implements Group.
func (g shareGroup) MayDeleteOffsets() kafka.ErrorCode { return kafka.ErrGroupIDNotFound }

// MayDelete implements Group. Until the broker has deleted the group's share state, the request
// fails with a retriable error.
func (g shareGroup) MayDelete() kafka.ErrorCode {
	switch {
	case !g.Empty():
		return kafka.ErrNonEmptyGroup
	case g.HasState(g.topics()):
		return kafka.ErrCoordinatorNotAvailable
	}
	return kafka.None
}

// SubscribedTo implements Group.
func (g shareGroup) SubscribedTo(string) bool { return false }

// Expiry implements Group.
func (g shareGroup) Expiry() (offset.Expiry, bool) { return offset.SinceCommit(), true }

// Idle implements Group.
func (g shareGroup) Idle() bool { return false }

// ShareGroup returns a share group for reading, or nil. Its records may not be committed yet.
func (c *Coordinator) ShareGroup(id string) *share.Group {
	g, _ := c.group(id).(shareGroup)
	return g.Group
}

// UpdateShareGroup runs one operation on a share group, which need not exist yet. It fails if a
// group of another type has the ID.
func (c *Coordinator) UpdateShareGroup(m coordinator.Moment, id string,
	operation func(*share.Group, *share.Call) *share.Rejection) (coordinator.Decision,
	*share.Rejection) {
	var d coordinator.Decision
	g, rejected := c.forShare(id)
	if rejected != nil {
		return d, rejected
	}
	s := c.step(m, &d)
	rejected = operation(g, s.share(id))
	if len(d.Records) > 0 && !g.Exists() && !c.admitsGroup(s, id, 0) {
		return coordinator.Decision{}, &share.Rejection{Code: kafka.ErrGroupMaxSizeReached,
			Message: new(memoryMessage)}
	}
	return d, rejected
}

// forShare returns the share group with the ID or, if the ID is unused, a temporary group without
// records. It fails if a group of another type has the ID, even an empty one.
func (c *Coordinator) forShare(id string) (*share.Group, *share.Rejection) {
	if g := c.ShareGroup(id); g != nil {
		return g, nil
	}
	if c.group(id) != nil {
		return nil, &share.Rejection{Code: kafka.ErrGroupIDNotFound,
			Message: kmsg.StringPtr("Group " + id + " is not a share group.")}
	}
	return share.New(id, c.timers), nil
}

// applyShare applies a record. A share group exists for as long as it has any record.
func (c *Coordinator) applyShare(r record.ShareRecord) {
	id := r.ShareGroup()
	if g := c.ShareGroup(id); g != nil {
		if g.Apply(r); !g.Exists() {
			c.remove(id)
		}
		return
	}
	g := share.New(id, c.timers)
	if g.Apply(r); g.Exists() {
		c.put(id, shareGroup{g, c.options.Topics})
	}
}

// share returns the context for an operation on a share group.
func (s *Step) share(id string) *share.Call {
	c := s.coordinator
	settings := share.DefaultSettings()
	if c.options.ShareSettings != nil {
		settings = c.options.ShareSettings(id)
	}
	return &share.Call{Moment: s.Moment, Client: s.From, Settings: settings, Topics: s.Topics,
		Hashes: c.hashes, Log: c.options.Log, Pace: c.options.Pace, Decision: s.Decision}
}
