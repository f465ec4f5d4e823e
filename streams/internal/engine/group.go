package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/assign"
)

const (
	// heartbeatIntervalMax bounds how long a rebalance waits for a healthy member to notice it.
	heartbeatIntervalMax = 500 * time.Millisecond
	// renewalPollInterval is how often a commit that waits for the next generation checks for it.
	renewalPollInterval = 2 * time.Millisecond
	// A fenced instance rejoins up to reclaimsMax times in a row. The count restarts after
	// reclaimSessions session timeouts without fencing.
	reclaimsMax, reclaimSessions = 2, 3
)

// ErrOldRelease means that the group has a member whose library is too old to work with.
const ErrOldRelease gateway.PermanentError = "an instance runs release 0.3 of the streams " +
	"library; upgrade all instances to 0.6 first, or stop all of them and then start this release"

// membership is the engine's state in its group.
type membership struct {
	member gateway.Member
	// valid means that no other member is known to have received the active tasks, which commit in
	// generation. Otherwise no task runs until the next assignment.
	valid      bool
	generation gateway.Generation
	leader     string // the member ID of the generation's leader

	rejoin bool      // set from the request for a rebalance until its assignment is applied
	joinAt time.Time // while tasks run, the earliest time to start a rebalance or to retry a join
	join   *join     // the join in progress, if any
	joins  int
	retry  backoff
	// withdrawnAt is the value of joins when the member last left to wait for a restore.
	withdrawnAt int

	// These fields describe the last assignment.
	assignedAt time.Time
	owners     []assign.Owner
	ordered    bool // all members keep time order across repartition topics
	moving     bool // tasks are between two owners
	unassigned []string

	reclaims int
	fencedAt time.Time
}

// join is a join that runs in the background.
type join struct {
	sent    assign.Subscription
	layout  *layout // the layout that the task indexes of sent and assignment refer to
	early   bool    // the member may commit in the next generation before it has the assignment
	stale   bool    // sent is out of date, so another join must follow
	entered bool    // the coordinator has started the next generation

	done       bool
	assignment assign.Assignment
	err        error
}

// usable reports whether the join has ended with an assignment that fits the subscription. A
// restarted static member can receive the assignment of its predecessor.
func (j *join) usable() bool {
	a, s := &j.assignment, &j.sent
	if !j.done || j.err != nil || a.Digest == "" || a.Legacy {
		return false
	}
	return a.Address == s.Address && (a.Nonce == s.Nonce || a.Digest == s.Version.Digest())
}

// mayRevoke reports whether a join is in progress in which another member may receive a running
// task. With AtLeastOnce, tasks keep running during such a join, but commit only after it.
func (j *join) mayRevoke() bool { return j != nil && !j.done && !j.early }

func (e *Engine) newMember() error {
	c := &e.config
	member, err := e.gateway.NewMember(gateway.MemberConfig{
		Group: c.Graph.Application, InstanceID: c.InstanceID,
		ProtocolType: assign.ProtocolType, Protocol: assign.Protocol,
		SessionTimeout: c.SessionTimeout, RebalanceTimeout: c.ProcessingTimeout,
		HeartbeatInterval: min(c.SessionTimeout/3, heartbeatIntervalMax),

		Assign: assign.Leader{Standbys: c.Standbys, LagMax: c.TakeoverLagMax}.Distribute,
	})
	if err == nil {
		e.group.member = member
	}
	return err
}

// settled reports whether the member knows which tasks it owns, and where the others are.
func (g *membership) settled() bool { return g.valid && !g.moving }

// requestRejoin makes the engine send a new subscription, after the join in progress if any.
func (e *Engine) requestRejoin() {
	if e.group.rejoin = true; e.group.join != nil {
		e.group.join.stale = true
	}
}

// rebalance is the turn of an engine that cannot run tasks. It waits for the group.
func (e *Engine) rebalance() error { return e.advanceGroup(turnMax) }

// advanceGroup starts a join if one is needed, waits up to timeout for it, and applies its result.
// Tasks keep running between the calls.
func (e *Engine) advanceGroup(timeout time.Duration) error {
	g := &e.group
	status := g.member.Status()
	if status == gateway.Lost && g.valid {
		if len(e.running) > 0 {
			e.logger.Warn("lost group membership; tasks restart from their last commit. If a " +
				"handler was slow, raise Config.ProcessingTimeout")
		}
		g.valid = false
	}
	if g.rejoin = g.rejoin || !g.valid || status != gateway.Stable; !g.rejoin {
		return nil
	}
	if g.join == nil {
		mayWait := timeout == 0 && (status == gateway.Stable || g.retry > 0)
		if mayWait && e.gateway.Now().Before(g.joinAt) {
			return nil
		}
		// A new coordinator that repeats the generation must wait for this member or evict it. At the
		// rebalance timeout it would keep a static member, with a subscription that lacks recent tasks.
		early := g.valid && e.config.ProcessingTimeout > e.config.SessionTimeout
		g.join = &join{sent: e.subscription(), layout: e.layout, early: early}
		g.member.StartJoin(g.join.sent.Encode())
		e.publish()
	}
	e.stopIfInvalid()
	e.pollJoin(timeout)
	e.stopIfInvalid()
	if !g.join.done {
		return nil
	}
	return e.finishJoin()
}

// stopIfInvalid discards the work of the active tasks if another member may have run them.
func (e *Engine) stopIfInvalid() {
	started := func(t *assigned) bool { return t.role == active && t.prepared }
	switch {
	case e.group.valid:
	case e.txn.open():
		e.abort()
	case slices.ContainsFunc(e.tasks, started):
		e.suspendAll()
	}
}

// pollJoin waits up to timeout for the result of the join in progress. It changes no task, so it
// can run inside a commit.
func (e *Engine) pollJoin(timeout time.Duration) {
	if j := e.group.join; !j.done {
		var joined gateway.Assignment
		if joined, j.done, j.err = e.group.member.AwaitJoin(timeout); j.done && j.err == nil {
			j.assignment, j.err = assign.DecodeAssignment(joined.Data)
		}
	}
	e.followGeneration()
}

// followGeneration carries the active tasks into the generation that the member has entered, as
// soon as it is certain that no other member receives one of them there. If another may, the
// membership becomes invalid.
func (e *Engine) followGeneration() {
	g, j := &e.group, e.group.join
	next, leader := g.member.Generation()
	if !g.valid || next == g.generation && leader == g.leader {
		return
	}
	j.entered = true
	switch {
	case next.MemberID != g.generation.MemberID || next.ID != g.generation.ID+1:
		g.valid = false
	case leader == g.leader && j.early:
		// This leader gives no other member a task that the subscription lists as running. Not waiting
		// for the assignment matters if the leader has crashed.
		g.generation = next
	case j.usable():
		g.generation, g.leader = next, leader
	case j.done:
		g.valid = false
	}
}

// renewer implements gateway.Renewer.
type renewer struct{ *Engine }

// Renew waits until the join in progress shows whether the open transaction can still commit.
func (r renewer) Renew(ended int32) int32 {
	g, start := &r.group, r.gateway.Now()
	for g.valid && g.generation.ID == ended && g.join != nil && !g.join.done &&
		r.gateway.Now().Sub(start) < r.txn.timeout {
		r.pollJoin(renewalPollInterval)
	}
	if g.generation.ID == ended {
		g.valid = false
	}
	return g.generation.ID
}

// finishJoin acts on the result of a join.
func (e *Engine) finishJoin() error {
	g, j := &e.group, e.group.join
	g.join = nil
	switch {
	case j.usable():
		return e.applyAssignment(j)
	case g.valid && gateway.Retriable(j.err):
		// The group may be waiting for a slow member. Returning the error would abort the transaction.
		e.logger.warnLimited("the rebalance has not completed; tasks keep running", "error", j.err)
		g.joinAt = e.gateway.Now().Add(g.retry.next())
		return nil
	case j.err != nil:
		return j.err
	}
	g.valid = false
	e.stopIfInvalid()
	switch a := j.assignment; {
	case a.Nonce != j.sent.Nonce:
		return nil // a stale assignment from before this instance restarted; join again
	case a.Digest == "" && !j.sent.Incumbent:
		// The old instance has just computed this assignment, so it is alive.
		return fmt.Errorf("join group %s: %w", e.config.Graph.Application, ErrOldRelease)
	}
	// The old instance is about to exit, or it may have crashed. Hiding the type makes this one retry.
	return errors.New(ErrOldRelease.Error())
}

// reclaimInstanceID rejoins as a new member after FENCED_INSTANCE_ID. That error does not prove
// that another instance has the same ID: a new coordinator may have loaded this instance's previous
// member ID, or an abandoned JoinGroup may have arrived late. A real duplicate also reclaims the
// ID, so the error repeats until reclaimsMax is reached.
func (e *Engine) reclaimInstanceID(cause error) error {
	g, now := &e.group, e.gateway.Now()
	if now.Sub(g.fencedAt) > reclaimSessions*e.config.SessionTimeout {
		g.reclaims = 0
	}
	if g.reclaims == reclaimsMax {
		return fmt.Errorf("%w; if the state directory is a copy, delete its file instance-id", cause)
	}
	g.reclaims, g.fencedAt = g.reclaims+1, now
	g.rejoin, g.valid, g.join = true, false, nil
	e.logger.Warn("the coordinator has another member with this instance ID; rejoining",
		"instance", e.config.InstanceID)
	e.abort()
	g.member.Leave()
	return e.newMember()
}
