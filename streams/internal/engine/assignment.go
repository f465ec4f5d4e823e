package engine

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/streams/internal/assign"
)

const (
	// promotionIntervalMin is the minimum time from an assignment until the member requests a
	// rebalance to promote its warm-up replicas.
	promotionIntervalMin = time.Second
	// followUpDelay separates the two rebalances that move a task. A member that has not fetched the
	// first assignment when the second rebalance begins never receives it.
	followUpDelay = 20 * time.Millisecond
	// slowFollowUpDelay replaces followUpDelay once an owner seems to have missed an assignment. The
	// owner ends the wait by starting the rebalance itself.
	slowFollowUpDelay = 2 * time.Second
)

func (e *Engine) subscription() assign.Subscription {
	e.group.joins++
	s := assign.Subscription{
		Member: assign.Member{Process: e.config.Process}, Version: e.layout.version,
		Address: e.config.Address, Incumbent: e.totals.Rebalances > 0,
		Nonce:   fmt.Sprintf("%d-%d", e.gateway.Now().UnixNano(), e.group.joins),
		Ordered: !e.config.ArrivalOrder,
	}
	if e.group.valid {
		s.Continues = e.group.generation.MemberID
	}
	positions := e.positions()
	for i, id := range e.layout.ids {
		r := assign.Replica{Task: i, Position: positions[id]}
		if t := e.find(i); t != nil {
			r.Active, r.CaughtUp = t.role == active, e.caughtUp(t)
		}
		if r != (assign.Replica{Task: i}) {
			s.Replicas = append(s.Replicas, r)
		}
	}
	return s
}

// applyAssignment puts the result of a join into effect. Retained tasks keep running. If the
// membership was invalid, they have all been suspended.
func (e *Engine) applyAssignment(j *join) (err error) {
	g, a, l := &e.group, j.assignment, e.layout
	share := assign.Share{Active: l.reindex(j.layout, a.Active),
		Standby: l.reindex(j.layout, a.Standby), Warmup: l.reindex(j.layout, a.Warmup)}
	e.setOrdered(a.Ordered)
	leaves := func(t *assigned) bool { return roleIn(share, t.index) != active }
	if slices.ContainsFunc(e.running, leaves) {
		err = e.commit() // no member receives these tasks until this one has rejoined without them
	}
	if a.Rejected {
		e.logger.warnLimited("the leader has rejected a member", "reason", ErrOldRelease)
	}
	now := e.gateway.Now()
	g.generation, g.leader = g.member.Generation()
	g.valid, g.rejoin, g.retry = true, j.stale || a.Moving, 0
	g.assignedAt, g.joinAt = now, now.Add(followUpDelay)
	if g.moving && a.Moving && !j.releases() {
		g.joinAt = now.Add(slowFollowUpDelay)
	}
	g.owners, g.moving, g.unassigned = l.reindexOwners(j.layout, a.Owners), a.Moving, a.Unassigned
	e.totals.Rebalances++
	err = errors.Join(err, e.setRoles(share))
	// The leader's verdict on the versions says nothing about a revision that was read after the join.
	unknown := j.layout != l
	e.onAssigned(peers{anyCurrent: a.AnyCurrent || unknown, allCurrent: a.AllCurrent && !unknown})
	return err
}

// releases reports whether the assignment lacks a task that the subscription lists as active.
func (j *join) releases() bool {
	return slices.ContainsFunc(j.sent.Replicas,
		func(r assign.Replica) bool { return r.Active && !slices.Contains(j.assignment.Active, r.Task) })
}

// setRoles adds, changes and removes tasks. No task that stops may have uncommitted work.
func (e *Engine) setRoles(share assign.Share) error {
	var kept, revoked []*assigned
	var byRole [roles][]TaskID
	for i, id := range e.layout.ids {
		t, role := e.find(i), roleIn(share, i)
		if t == nil && role == unassigned {
			continue
		} else if t == nil {
			t = &assigned{index: i, id: id, sub: e.config.Graph.Subtopologies[id.Subtopology]}
		}
		if role != t.role && (role == active || t.role == active) {
			e.suspend(t)
		}
		t.role, byRole[role] = role, append(byRole[role], id)
		if role == unassigned {
			revoked = append(revoked, t)
		} else {
			kept = append(kept, t)
		}
	}
	e.tasks = kept
	e.logger.Info("assigned tasks", "generation", e.group.generation.ID,
		"active", fmt.Sprint(byRole[active]), "standby", fmt.Sprint(byRole[standby]),
		"warmup", fmt.Sprint(byRole[warmup]))
	e.publish()
	return e.closeTasks(revoked)
}

func roleIn(share assign.Share, index int) role {
	switch {
	case slices.Contains(share.Active, index):
		return active
	case slices.Contains(share.Standby, index):
		return standby
	case slices.Contains(share.Warmup, index):
		return warmup
	}
	return unassigned
}

// promoteWarmups requests a rebalance once all warm-up replicas can take over their tasks.
func (e *Engine) promoteWarmups() {
	found := false
	for _, t := range e.tasks {
		if t.role == warmup {
			if found = true; !e.caughtUp(t) {
				return
			}
		}
	}
	if found && e.gateway.Now().Sub(e.group.assignedAt) >= promotionIntervalMin {
		e.group.rejoin = true
	}
}

func (e *Engine) caughtUp(t *assigned) bool {
	return t.runner != nil || t.prepared && e.restoreLag(t) <= e.config.TakeoverLagMax
}

// release gives up an active task that this member may no longer run, because a later version of
// its subtopology has committed. The task is suspended.
func (e *Engine) release(t *assigned) error {
	e.logger.Info("released a task that a later version of the topology has run",
		"task", t.id.String())
	e.tasks = slices.DeleteFunc(e.tasks, func(other *assigned) bool { return other == t })
	e.requestRejoin()
	e.publish()
	return e.closeTasks([]*assigned{t})
}

// unassignedTasks returns the number of the group's tasks that no member may run.
func (e *Engine) unassignedTasks() int { return len(e.group.unassigned) }

func (e *Engine) warnUnassigned() {
	if e.unassignedTasks() > 0 {
		e.logger.warnLimited("no instance may run some tasks, because a later version of the "+
			"topology was deployed; start an instance of the latest version, or restart an instance "+
			"of this version to roll back", "tasks", strings.Join(e.group.unassigned, ", "))
	}
}
