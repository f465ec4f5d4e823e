package groups

import (
	"time"

	"odradek/core/task"
	"odradek/jepsen/check/groups"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/chance"
	"odradek/sim/internal/member"
)

// groupClient consumes in a group. It runs one member at a time, and replaces it when it stops.
type groupClient struct {
	*clients.Consumer
	shared   *Consumers
	group    *consumerGroup
	instance groups.InstanceID
	member   *member.Member
	// refreshed is the last member that followPhase has reset to correct behaviour. followPhase uses
	// it to reset each member only once.
	refreshed *member.Member
	// rejoins is set if the client rejoins after the final restart.
	rejoins      bool
	polls        uint32
	incarnations uint32
}

// Step performs one operation of the fault phase, and sometimes misbehaves as real clients do.
func (c *groupClient) Step(t *task.Task, op *chance.Stream) {
	if c.shared.phase != phaseWork || c.member == nil || c.member.Dead() {
		c.poll(t, op)
		return
	}
	m := c.member
	switch op.Below(256) {
	case 0, 1: // the process is killed
		c.stopMember(t, op, false)
		t.Sleep(op.Between(0, c.group.shape.Session))
	case 2, 3:
		c.stopMember(t, op, true)
		t.Sleep(op.Between(0, c.group.shape.Session/2))
	case 4, 5, 6: // the member stalls past its session timeout, then commits
		t.Sleep(op.Between(c.group.shape.Session, 2*c.group.shape.Session))
		m.CommitAll(t, op)
	case 7, 8, 9:
		m.CommitTwice(t, op)
	case 10, 11, 12, 13:
		m.CommitPast(t, op)
	case 14, 15, 16, 17:
		m.Describe(t, op)
	case 18:
		c.resubscribe(op)
	case 19, 20: // a new member starts while the old one still commits
		old := c.member
		c.startMember()
		c.poll(t, op)
		old.CommitAll(t, op)
		old.Drop()
	case 21, 22, 23:
		m.CommitStale(t, op)
	case 24, 25, 27, 28:
		m.Deafen(1 + int(op.Below(3)))
	case 29, 30, 31:
		m.Dawdle(10 + int(op.Below(60)))
	case 26:
		c.deleteOffset(t, op)
	default:
		c.poll(t, op)
	}
}

// deleteOffset deletes one of the group's offsets, as a careless admin might.
func (c *groupClient) deleteOffset(t *task.Task, op *chance.Stream) {
	topics := c.shared.groupTopics(c.group)
	topic := c.Run.Ledger.ByID[topics[op.Below(uint64(len(topics)))].ID]
	c.member.DeleteOffset(t, op, topic.Partition(int32(op.Below(uint64(topic.Partitions)))))
}

// followPhase consumes or stops the member, depending on the phase, without misbehaving.
func (c *groupClient) followPhase(t *task.Task) {
	switch c.shared.phase {
	case phaseWork, phaseSettle:
	case phaseReturn:
		if !c.rejoins {
			return
		}
	default:
		if c.member != nil {
			op := c.next()
			c.stopMember(t, &op, op.OneIn(2))
		}
		return
	}
	op := c.next()
	if c.member != nil && c.refreshed != c.member {
		c.member.Subscribe(c.shared.groupTopics(c.group))
		c.member.Refresh()
		c.refreshed = c.member
	}
	c.poll(t, &op)
}

// next returns the random stream for a poll after the fault phase. These polls are not among the
// operations that shrinking may omit, because omitting one would itself cause a failure.
func (c *groupClient) next() chance.Stream {
	c.polls++
	return chance.New(uint64(c.polls), "poll of "+c.Name)
}

// startMember starts a new member.
func (c *groupClient) startMember() {
	shape := &c.group.shape
	c.incarnations++
	protocol := shape.Protocol
	choice := chance.New(uint64(c.incarnations), "protocol of "+c.Name)
	if shape.Migrates && choice.OneIn(2) {
		protocol = member.Consumer
	}
	c.member = member.New(member.Options{Process: c.Process,
		Protocol: protocol, Migrates: shape.Migrates, Regex: shape.Regex,
		Group: shape.ID, Instance: c.instance, Name: c.Name + c.shared.groupRecord.Letter,
		All: c.shared.groupTopics(c.group), Session: shape.Session, Rebalance: shape.Rebalance,
		Heartbeat: shape.Heartbeat, Record: c.shared.groupRecord, Client: c.Client,
		Complain: c.Fail, Trace: c.World.Trace})
}

// stopMember stops the member. It leaves the group only if clean is set.
func (c *groupClient) stopMember(t *task.Task, op *chance.Stream, clean bool) {
	if clean {
		c.member.Leave(t, op)
	} else {
		c.member.Drop()
	}
	c.member = nil
	c.Client.Close()
}

// resubscribe changes the member's subscription.
func (c *groupClient) resubscribe(op *chance.Stream) {
	all := c.shared.groupTopics(c.group)
	from := op.Below(uint64(len(all)))
	c.member.Subscribe(all[from:])
}

// A member commits in one out of commitOneIn polls.
const commitOneIn = 4

// poll runs one iteration of the consumer loop: maintain membership, fetch, commit.
func (c *groupClient) poll(t *task.Task, op *chance.Stream) {
	if c.member == nil || c.member.Dead() {
		c.startMember()
	}
	m := c.member
	m.Poll(t, op)
	m.Begin(t, op)
	if c.member != m || m.Dead() || len(m.Claims()) == 0 {
		return
	}
	c.readClaims(t, op)
	if op.OneIn(commitOneIn) {
		m.CommitAll(t, op)
	}
}

// groupFetchWait limits a member's fetch wait, so that it can send heartbeats in time.
const groupFetchWait = 20 * time.Millisecond

// readClaims fetches from every assigned partition.
func (c *groupClient) readClaims(t *task.Task, op *chance.Stream) {
	type reading struct {
		claim  *member.Claim
		cursor *clients.Cursor
	}
	var all []reading
	var cursors []*clients.Cursor
	for _, claim := range c.member.Claims() {
		if !claim.Started {
			continue
		}
		k := &clients.Cursor{Topic: c.Run.Ledger.ByID[claim.Topic.ID], Partition: int32(claim.Partition),
			Offset: claim.Offset}
		all, cursors = append(all, reading{claim, k}), append(cursors, k)
	}
	if len(all) == 0 {
		return
	}
	for len(cursors) > 0 {
		conn := clients.LeaderConn(c.Consumer.Actor, t, cursors[0])
		here, rest := clients.SplitByLeader(c.Consumer.Actor, conn, cursors)
		request := c.DrawFetch(op, here)
		request.MaxWaitMillis = min(request.MaxWaitMillis, int32(groupFetchWait.Milliseconds()))
		c.FetchWith(t, op, conn, request, here)
		cursors = rest
	}
	for _, one := range all {
		if one.cursor.Offset != one.claim.Offset {
			// Tell the member that the records it skipped were deleted, but only in runs where brokers
			// cannot have stale metadata. In other runs, a new leader may still have records that its
			// predecessor deleted.
			skipped := one.cursor.BelowLogStart && !c.Run.Ledger.MayBeStale
			c.member.Take(one.claim, one.cursor.Offset, skipped)
		}
	}
}

// consume is the client's loop. It keeps running after the other actors have stopped, because the
// group must read everything that those actors have written.
func (c *groupClient) consume(t *task.Task) {
	c.Operate(t)
	for c.shared.phase != phaseOver {
		c.followPhase(t)
		t.Sleep(c.ThinkTime)
	}
	if c.member != nil {
		c.member.Drop()
	}
}
