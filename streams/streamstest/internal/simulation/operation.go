package simulation

import (
	"errors"
	"reflect"
	"slices"
	"time"

	"odradek/client/manifest"
	"odradek/sim/testbed"
	"odradek/streams/internal/engine"
)

// The events of an upgrade.
const (
	eventRolling      = "deploy.rolling"
	eventStopAll      = "deploy.stop-all"
	eventOldRestarted = "deploy.old-restarted" // the first version started after the upgrade
	eventOldStopped   = "deploy.old-stopped"   // and the upgrade kept it from running
	eventNewDelayed   = "deploy.new-delayed"   // the upgrade had to restart to get an empty group
	eventMixed        = "deploy.mixed-commits" // the first version committed after the upgrade
	eventTaskUpgraded = "deploy.task-upgraded"
)

// workWaitMax bounds the wait for the first output, since a topology need not write any.
const workWaitMax = 5 * time.Second

// operation is the state of what the operator does during a run.
type operation struct {
	deployed int      // the version that all instances run in the end
	failure  *Failure // the first rule that was violated during the operation
	// upgradeStarted is set once a process of the upgrade has started. Then established lists the
	// processes that were already running with their topics.
	upgradeStarted bool
	established    []*process
	// mayRollBack is set if any other process of the first version has run since then.
	mayRollBack bool
	// blocked is set while the application must refuse its topics, and refusals counts the processes
	// that have rightly stopped with a conflict.
	blocked    bool
	rejections int
}

// planOperation chooses what happens in the middle of the run.
func (r *run) planOperation() {
	switch i, o := r.incident, &r.bed.Operation; {
	case i.Topic != "":
		*o = testbed.Operation{Run: r.changeTopic, Held: len(r.Input) - i.position}
	case i.Absence:
		o.Run, r.bed.TombstoneRetention = r.outlastTombstones, tombstoneRetention
	case i.Stops:
		o.Run = r.attemptUpgrade
	case len(r.Versions) > 1:
		o.Run = r.upgrade
	}
}

// upgrade deploys the second version.
func (r *run) upgrade() {
	end := r.bed.World.Now().Plus(workWaitMax)
	r.bed.Await(func() bool { return r.hasWritten() || r.bed.World.Now() > end })
	if r.deployed = 1; r.Exclusive {
		r.bed.StopAll()
		r.bed.StartAll(r.deployed)
		r.bed.Reach(eventStopAll)
	} else {
		r.bed.Roll(r.deployed, nil)
		r.bed.Reach(eventRolling)
	}
}

func (r *run) hasWritten() bool {
	return slices.ContainsFunc(r.bed.Committed(),
		func(c *testbed.Commit) bool { return len(c.Records) > 0 })
}

// require waits until done returns true. Otherwise it records a failure with the description.
func (r *run) require(unmet string, done func() bool) {
	if !r.bed.Await(func() bool { return r.failure != nil || done() }) && !r.bed.Failed() {
		r.failure = r.stalled(unmet)
	}
}

// onStart is called when a process starts.
func (r *run) onStart(started *process) {
	switch {
	case started.Version > 0 && !r.upgradeStarted:
		r.upgradeStarted = true
		for p := range r.alive {
			if p.engine.Topics() != nil {
				r.established = append(r.established, p)
			} else if p != started {
				r.mayRollBack = true
			}
		}
	case started.Version < r.deployed && r.upgradeStarted:
		r.mayRollBack = true
		r.bed.Reach(eventOldRestarted)
	}
}

// onOpened checks that a process may start a task.
func (r *run) onOpened(p *process, id engine.TaskID) {
	i, set := r.incident, p.engine.Topics()
	changed := r.blocked &&
		(set.IDs[i.Topic] != i.formerID || set.Partitions[i.Topic] != i.formerPartitions)
	if r.failure == nil && (changed || i.rejectsUpgrade() && p.Version > 0) {
		r.failure = failf(ruleChange, causeLibrary, "%s started task %v despite an incompatible change",
			p.Name, id)
	}
}

// mayStop reports whether the operation justifies the error of a process, which then restarts.
func (r *run) mayStop(p *process) bool {
	if !errors.Is(p.err, manifest.ErrIncompatible) {
		return false
	}
	_, conflict := errors.AsType[*manifest.ConflictError](p.err)
	switch {
	case conflict && (r.blocked || r.incident.rejectsUpgrade() && p.Version > 0):
		r.rejections++
		return true
	case !r.Exclusive && !r.incident.Stops && !r.changesState():
		return false
	case p.Version < r.deployed && r.upgradeStarted:
		// Starting the first version again is a rollback, which the upgrade's state may prevent. An
		// instance that has missed the end of the rolling restart finds its state discarded.
		r.bed.Reach(eventOldStopped)
		return !slices.Contains(r.established, p) ||
			!conflict && (r.mayRollBack || len(r.graph().Declarations) > 0)
	case p.Version > 0 && !conflict && (r.Exclusive || r.incident.Stops || r.mayRollBack):
		// Faults can keep the members of the first version in the group for longer than a process waits.
		// If the error persists, the run stalls.
		r.bed.Reach(eventNewDelayed)
		return true
	}
	return false
}

// changesState reports whether the deployed version has other stores or repartition topics than the
// first one, or defines one differently.
func (r *run) changesState() bool {
	return !reflect.DeepEqual(r.Versions[0].Graph.Describe().States, r.graph().Describe().States)
}

// isRejection reports whether a process has stopped because the user's upgrade is incompatible.
// That must happen before the upgrade has run any task.
func (r *run) isRejection(p *process) bool {
	_, conflict := errors.AsType[*manifest.ConflictError](p.err)
	ran := func(p *process) bool { return p.Version > 0 && p.opened }
	return conflict && p.Version > 0 && !slices.ContainsFunc(r.processes, ran)
}
