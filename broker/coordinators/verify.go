package coordinators

import (
	"odradek/core/coordinator"
	"odradek/core/coordinator/shadowlog"
	"odradek/core/kafka"
)

// The budget of reloads, in units of about one replayed record.
const (
	// writeCredit is earned by a step that has written, and stepCredit by any other.
	writeCredit = 32
	stepCredit  = 1
	// reloadUnits is the cost of a reload apart from its records.
	reloadUnits = 16
	// shadowSlackUnits is how far a shadow log may exceed twice its compacted size.
	shadowSlackUnits = 64
	// shadowUnitsMax bounds the memory of a long run. A larger log is not checked.
	shadowUnitsMax = 1 << 17
)

// reloadCheck compares a state machine with one that is loaded from a copy of its log. It does so
// after every write while the log is short, and less often as reloads get more expensive.
type reloadCheck struct {
	live shadowlog.Reloadable
	log  shadowlog.Log
	// compacts is set if the topic is compacted. compactedUnits is the size after the last compaction.
	compacts       bool
	compactedUnits int
	// seen is the log's length after the last step.
	seen            int
	credit, reloads int
}

// newReloadCheck returns nil outside the simulator, and for a machine that does not support it.
func (c *Coordinator) newReloadCheck(machine coordinator.Machine) *reloadCheck {
	live, ok := machine.(shadowlog.Reloadable)
	if !ok || !c.world.Verifies {
		return nil
	}
	return &reloadCheck{live: live, compacts: c.Topic != kafka.ShareGroupStateTopic}
}

// verify runs the simulator's checks after a step.
func (c *Coordinator) verify() {
	if !c.world.Verifies || c.machine == nil {
		return
	}
	c.deciding = nil // the checks must not yield
	if verifier, ok := c.machine.(coordinator.Verifier); ok {
		verifier.Verify()
	}
	if c.reload == nil {
		return
	}
	c.reload.afterStep(coordinator.Moment{Now: c.world.Loop.Now(), Wall: c.world.Clock.Wall()})
	if unitsOf(&c.reload.log) > shadowUnitsMax {
		c.reload = nil
	}
}

func (r *reloadCheck) afterStep(m coordinator.Moment) {
	if r.log.Len() > r.seen {
		r.credit += writeCredit
	} else {
		r.credit += stepCredit
	}
	if r.credit > 0 && r.log.Len() > 0 {
		r.reload(m)
	}
	r.seen = r.log.Len()
}

// reload checks the next form of the log.
func (r *reloadCheck) reload(m coordinator.Moment) {
	form := r.log
	if r.compacts {
		form = r.log.Form(r.reloads % shadowlog.Forms)
	}
	r.live.VerifyReload(m, form.Replay)
	r.reloads++
	r.credit -= reloadUnits + unitsOf(&form)
	if r.compacts && unitsOf(&r.log) > 2*r.compactedUnits+shadowSlackUnits {
		r.log = r.log.Compacted(r.log.Len(), true)
		r.compactedUnits = unitsOf(&r.log)
	}
}

func unitsOf(l *shadowlog.Log) int { return l.Len() + l.Bytes()/(4*bytesPerUnit) }
