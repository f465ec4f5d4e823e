package member

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Protocol is a member's rebalance protocol.
type Protocol uint8

const (
	// Eager is the classic protocol with all partitions revoked before each rebalance.
	Eager Protocol = iota
	// Cooperative is the classic protocol with only reassigned partitions revoked.
	Cooperative
	// Consumer is the consumer protocol, in which the coordinator computes the assignment.
	Consumer
	// Protocols is the number of protocols.
	Protocols
)

// String returns the protocol's name.
func (p Protocol) String() string { return [...]string{"eager", "cooperative", "consumer"}[p] }

// Topic is a topic that a group reads.
type Topic struct {
	Name string
	ID   kafka.TopicID
}

// Options configures a member.
type Options struct {
	Process  int
	Protocol Protocol
	// Migrates is set if other members of the group may use the consumer protocol.
	Migrates bool
	// Regex subscribes to some topics by regular expression. It applies only to the consumer protocol.
	Regex bool
	Group groups.Group
	// Instance is the group.instance.id, or "" for a dynamic member.
	Instance groups.InstanceID
	// Name is the prefix of the member IDs that the client generates in the consumer protocol.
	Name string
	// All lists every topic of the group. The member subscribes to a subset; see Subscribe.
	All []Topic
	// Session and Rebalance are the timeouts, and Heartbeat is the heartbeat interval. In the consumer
	// protocol, Session and Heartbeat must match the coordinator's settings.
	Session, Rebalance, Heartbeat time.Duration
	// Record receives the member's history.
	Record *Record
	// Client finds the coordinator.
	Client *client.Client
	// Complain is called when a broker violates the protocol.
	Complain func(format string, args ...any)
	// Trace receives the member's events.
	Trace env.Trace
}

// Record is the history shared by all members of a run.
type Record struct {
	groups.History
	// Operation creates a history operation. called is the sequence number of its request.
	Operation func(process int, called int64) check.Operation
	// Letter, if not empty, is appended to the metadata of every commit.
	Letter string
	// Event returns the sequence number for an event between operations.
	Event func() check.Event
	// Now returns the time since the run began.
	Now        func() time.Duration
	marks, ids int
	// suffixes holds the random suffixes of the member IDs that coordinators have generated.
	suffixes map[groups.MemberID]bool
}

// isNew records a coordinator-generated member ID and reports whether its random suffix is new.
func (r *Record) isNew(id groups.MemberID) bool {
	const drawnLength = 22
	if r.suffixes == nil {
		r.suffixes = map[groups.MemberID]bool{}
	}
	end := id[max(0, len(id)-drawnLength):]
	known := r.suffixes[end]
	r.suffixes[end] = true
	return !known
}

// Claim is a partition that a member believes it owns.
type Claim struct {
	Topic     Topic
	Partition kafka.Partition
	// Offset is the next offset to read. It is valid once Started is set.
	Offset  kafka.Offset
	Started bool
	// tenure is the index in Record.Tenures of the entry for the claim's current ownership period.
	tenure int
}

func (c *Claim) partition() kafka.TopicPartition {
	return kafka.TopicPartition{Topic: c.Topic.ID, Partition: c.Partition}
}

// Member is one incarnation of a consumer in its group.
type Member struct {
	Options
	conn *client.Conn
	// id is empty until assigned. epoch is the generation or member epoch, or 0 before joining.
	id         groups.MemberID
	epoch      groups.Epoch
	subscribed []Topic
	claims     []*Claim
	// past holds the partitions that the member once owned, with their last positions.
	past []Claim
	// joining is set if the member must join or rejoin.
	joining bool
	// previousEpoch is the epoch before the current one, or 0.
	previousEpoch groups.Epoch
	// busyPolls is the number of polls for which the member postpones revoking and rejoining.
	busyPolls int
	// dropResponses is the number of upcoming responses to drop.
	dropResponses int
	// dead is set once the member has been fenced or dropped.
	dead bool
	next kafka.Instant
	// classic and consumer hold the protocol-specific state.
	classic  classic
	consumer consumer
}

// New creates a member that has not joined yet.
func New(o Options) *Member {
	m := &Member{Options: o, joining: true, subscribed: o.All}
	m.consumer.full = true
	return m
}

// ID returns the member ID, or "" if there is none yet.
func (m *Member) ID() groups.MemberID { return m.id }

// Dead reports whether the member has stopped, because of Drop, Leave or FENCED_INSTANCE_ID.
func (m *Member) Dead() bool { return m.dead }

// Claims returns the partitions that the member believes it owns.
func (m *Member) Claims() []*Claim { return m.claims }

// AtRest reports whether the member has joined and has nothing to send but heartbeats.
func (m *Member) AtRest() bool {
	return !m.dead && !m.joining && m.epoch > 0 && !m.consumer.acknowledge
}

// Dawdle makes the member busy for some polls. It sends heartbeats but does not rebalance, like a
// client that is processing a record while only its heartbeat thread runs.
func (m *Member) Dawdle(polls int) { m.busyPolls = polls }

// Deafen drops the responses to the next few membership requests.
func (m *Member) Deafen(responses int) { m.dropResponses = responses }

// setEpoch sets the generation or member epoch.
func (m *Member) setEpoch(epoch groups.Epoch) {
	if epoch != m.epoch {
		m.previousEpoch, m.epoch = m.epoch, epoch
	}
}

// Story returns a one-line description of the member's state.
func (m *Member) Story() string {
	text := fmt.Sprintf("%q at epoch %d", m.id, m.epoch)
	switch {
	case m.dead:
		text += ", dead"
	case m.joining:
		text += ", joining"
	}
	for _, c := range m.claims {
		text += fmt.Sprintf(", %s-%d at %d", c.Topic.Name, c.Partition, c.Offset)
	}
	return text
}

// Subscribe changes the subscription.
func (m *Member) Subscribe(topics []Topic) {
	if slices.Equal(topics, m.subscribed) {
		return
	}
	m.subscribed = topics
	if m.Protocol == Consumer {
		m.consumer.full = true
		m.next = 0
	} else if m.epoch > 0 {
		m.joining = true
	}
}

// Poll advances the protocol: it joins, or sends a heartbeat if one is due.
func (m *Member) Poll(t *task.Task, op *chance.Stream) {
	busy := m.busyPolls > 0 && m.epoch > 0
	m.busyPolls = max(0, m.busyPolls-1)
	switch {
	case m.dead:
	case m.Protocol == Consumer:
		m.pollConsumer(t, op, busy)
	case m.joining && !busy:
		m.join(t, op)
	case t.Now() >= m.next:
		m.sendHeartbeat(t, op)
	}
}

// Take advances the claim to offset to, and adds the step to the history. skipped means that the
// member did not consume the offsets in between, because they hold no records.
func (m *Member) Take(c *Claim, to kafka.Offset, skipped bool) {
	o := m.Record.Operation(m.Process, 0)
	if to > c.Offset {
		m.Record.Takes = append(m.Record.Takes, groups.Take{ID: o.ID, Group: m.Group, Member: m.id,
			Partition: c.partition(), At: m.Record.Event(), From: c.Offset, To: to, Skipped: skipped})
	}
	c.Offset = to
}

// Drop stops the member without leaving the group, as if its process had crashed. Its claims end in
// the history.
func (m *Member) Drop() {
	m.releaseAll()
	m.disconnect()
	m.dead = true
}

// Leave leaves the group and stops the member. It sometimes commits afterwards, like an application
// thread that does not know that the member has left.
func (m *Member) Leave(t *task.Task, op *chance.Stream) {
	if m.epoch > 0 && !m.dead {
		m.CommitAll(t, op)
		m.releaseAll()
		if m.Protocol == Consumer {
			m.leaveConsumer(t, op)
		} else {
			m.leaveClassic(t, op)
		}
		if op.OneIn(2) {
			m.CommitPast(t, op)
		}
	}
	m.Drop()
}

// claim takes ownership of a partition and records the start of the ownership period.
func (m *Member) claim(topic Topic, partition kafka.Partition) *Claim {
	c := &Claim{Topic: topic, Partition: partition}
	m.claims = append(m.claims, c)
	m.begin(c)
	return c
}

func (m *Member) begin(c *Claim) {
	c.tenure = len(m.Record.Tenures)
	m.Record.Tenures = append(m.Record.Tenures, groups.Tenure{Group: m.Group, Member: m.id,
		Consumer: m.Protocol == Consumer, Partition: c.partition(), Epoch: m.epoch,
		Begin: m.Record.Event(), End: check.Never})
	m.Trace.Event("claims", c.Topic.Name, int64(c.Partition), int64(m.epoch))
}

// end records the end of a claim's ownership period.
func (m *Member) end(c *Claim) { m.Record.Tenures[c.tenure].End = m.Record.Event() }

// release ends a claim and removes it.
func (m *Member) release(c *Claim) {
	m.end(c)
	m.Trace.Event("gives up", c.Topic.Name, int64(c.Partition), int64(c.Offset))
	if c.Started {
		m.past = append(m.past, *c)
	}
	for i, one := range m.claims {
		if one == c {
			m.claims = append(m.claims[:i:i], m.claims[i+1:]...)
			return
		}
	}
}

// releaseAll releases every claim.
func (m *Member) releaseAll() {
	for len(m.claims) > 0 {
		m.release(m.claims[0])
	}
}

// claimed returns the claim for a partition, or nil.
func (m *Member) claimed(p kafka.TopicPartition) *Claim {
	for _, c := range m.claims {
		if c.partition() == p {
			return c
		}
	}
	return nil
}

// topicNamed looks up one of the group's topics by name.
func (m *Member) topicNamed(name string) (Topic, bool) {
	for _, t := range m.All {
		if t.Name == name {
			return t, true
		}
	}
	return Topic{}, false
}

func (m *Member) topicWith(id kafka.TopicID) (Topic, bool) {
	for _, t := range m.All {
		if t.ID == id {
			return t, true
		}
	}
	return Topic{}, false
}

// instance returns the instance ID for requests, or nil for a dynamic member.
func (m *Member) instance() *string {
	if m.Instance == "" {
		return nil
	}
	return kmsg.StringPtr(string(m.Instance))
}

// between returns a random version in [low, high].
func between(op *chance.Stream, low, high int16) int16 {
	return low + int16(op.Below(uint64(high-low)+1))
}
