package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/internal/gateway"
	"odradek/streams/internal/assign"
)

const (
	// heartbeatIntervalMax bounds how long a rebalance waits for a healthy member to notice it.
	heartbeatIntervalMax = 500 * time.Millisecond
	// promotionIntervalMin is the minimum time from an assignment until the member requests a
	// rebalance to promote its warm-up replicas.
	promotionIntervalMin = time.Second
	// A fenced instance rejoins up to reclaimsMax times in a row. The count restarts after
	// reclaimSessions session timeouts without fencing.
	reclaimsMax, reclaimSessions = 2, 3
)

// ErrTopologyConflict stops an instance whose inputs or stores differ from its group's.
const ErrTopologyConflict gateway.PermanentError = "the group runs a topology with different " +
	"source topics or stores; stop all its instances first, or use another application ID"

// membership is the engine's state in its group.
type membership struct {
	member     gateway.Member
	generation gateway.Generation // generation of the current assignment
	owners     []assign.Owner
	assignedAt time.Time
	joins      int
	reclaims   int
	fencedAt   time.Time
	rejoin     bool // the engine must rejoin; no task runs until the next assignment
}

func (e *Engine) newMember() error {
	c := &e.config
	member, err := e.gateway.NewMember(gateway.MemberConfig{
		Group: c.Graph.Application, InstanceID: c.InstanceID,
		ProtocolType: assign.ProtocolType, Protocol: assign.Protocol,
		SessionTimeout: c.SessionTimeout, RebalanceTimeout: c.ProcessingTimeout,
		HeartbeatInterval: min(c.SessionTimeout/3, heartbeatIntervalMax),
		Assign:            e.computeAssignments,
	})
	if err == nil {
		e.group.member = member
	}
	return err
}

// rebalance commits and rejoins the group. All members commit before any of them receives its new
// assignment, so a task can move in a single rebalance.
func (e *Engine) rebalance() error {
	g := &e.group
	g.rejoin = true
	if g.member.Status() == gateway.Lost && len(e.running) > 0 {
		e.logger.Warn("lost group membership; tasks restart from their last commit. If a handler " +
			"was slow, raise Config.ProcessingTimeout")
		e.abort()
		return nil
	}
	if err := e.commit(); err != nil {
		return err
	}
	e.publish()
	sent := e.subscription()
	joined, err := g.member.Join(sent.Encode(e.layout.sources))
	if err != nil {
		return joinError(err)
	}
	a, err := assign.DecodeAssignment(joined.Data)
	usable := !a.Deferred && a.Layout == sent.Layout && a.Address == sent.Address
	switch {
	case err != nil:
		return err
	case usable:
		return e.applyAssignment(joined.Generation, a)
	case a.Nonce != sent.Nonce:
		return nil // a stale assignment from before this instance restarted; join again
	case a.Layout.Topology != sent.Layout.Topology:
		return fmt.Errorf("join group %s: %w", joined.Generation.Group, ErrTopologyConflict)
	}
	// Either this member's partition counts are stale, or another member has a different layout and is
	// about to refresh it or stop.
	if err := e.checkTopics(); err != nil {
		return err
	}
	return errors.New("the instances disagree about the topology or its partition counts")
}

func joinError(err error) error {
	if errors.Is(err, gateway.ErrInvalid) {
		return fmt.Errorf("%w; check that no other kind of consumer uses the application ID as its "+
			"group, and that the brokers allow Config.SessionTimeout", err)
	}
	return err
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
	g.reclaims, g.fencedAt, g.rejoin = g.reclaims+1, now, true
	e.logger.Warn("the coordinator has another member with this instance ID; rejoining",
		"instance", e.config.InstanceID)
	e.abort()
	g.member.Leave()
	return e.newMember()
}

func (e *Engine) subscription() assign.Subscription {
	e.group.joins++
	s := assign.Subscription{
		Member: assign.Member{Process: e.config.Process},
		Layout: e.layout.hashes, Address: e.config.Address, Incumbent: e.totals.Rebalances > 0,
		Nonce: fmt.Sprintf("%d-%d", e.gateway.Now().UnixNano(), e.group.joins),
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

// computeAssignments runs on the group leader. It takes the group's topology from a member that is
// already running, so a misconfigured new member stops without affecting the others.
func (e *Engine) computeAssignments(members []gateway.MemberMetadata) ([][]byte, error) {
	common := assign.Assignment{Layout: e.layout.hashes}
	subscriptions := make([]assign.Subscription, len(members))
	for i, m := range members {
		// Unreadable metadata has no layout, so its member gets no tasks.
		subscriptions[i], _ = assign.DecodeSubscription(m.Metadata)
		if subscriptions[i].Incumbent && e.totals.Rebalances == 0 {
			common.Layout.Topology = subscriptions[i].Layout.Topology
		}
	}
	var indexes []int
	var eligible []assign.Member
	for i, s := range subscriptions {
		if s.Layout.Topology == common.Layout.Topology {
			indexes, eligible = append(indexes, i), append(eligible, s.Member)
			common.Deferred = common.Deferred || s.Layout != e.layout.hashes
		}
	}
	shares := make([]assign.Share, len(members))
	if !common.Deferred && len(eligible) > 0 {
		for j, share := range assign.Assign(e.layout.tasks, eligible, e.config.Standbys) {
			shares[indexes[j]] = share
			if address := subscriptions[indexes[j]].Address; address != "" {
				common.Owners = append(common.Owners, assign.Owner{Address: address, Active: share.Active})
			}
		}
	}
	encoded := make([][]byte, len(members))
	for i, s := range subscriptions {
		a := common
		a.Share, a.Nonce, a.Address = shares[i], s.Nonce, s.Address
		a.Deferred = a.Deferred || s.Layout != a.Layout
		encoded[i] = a.Encode(e.layout.inputs(a.Active...))
	}
	return encoded, nil
}

// applyAssignment puts an assignment into effect. Retained tasks keep running, unless this member
// missed a generation. In that case they restart, because another member may have owned them
// meanwhile.
func (e *Engine) applyAssignment(generation gateway.Generation, a assign.Assignment) error {
	g := &e.group
	if generation.MemberID != g.generation.MemberID || generation.ID != g.generation.ID+1 {
		e.suspendAll()
	}
	g.generation, g.owners, g.assignedAt, g.rejoin = generation, a.Owners, e.gateway.Now(), false
	e.totals.Rebalances++
	var kept, revoked []*assigned
	var byRole [roles][]TaskID
	for i, id := range e.layout.ids {
		t, role := e.find(i), roleIn(a.Share, i)
		if t == nil && role == unassigned {
			continue
		} else if t == nil {
			t = &assigned{index: i, id: id, sub: e.config.Graph.Subtopologies[id.Subtopology]}
		}
		if role != t.role {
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
	e.logger.Info("assigned tasks", "generation", generation.ID, "active", fmt.Sprint(byRole[active]),
		"standby", fmt.Sprint(byRole[standby]), "warmup", fmt.Sprint(byRole[warmup]))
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
func (e *Engine) release(*assigned) error { return nil }
