package stage

import (
	"errors"
	"slices"

	"odradek/lab/scenario"
)

// effect is a fault that is in force.
type effect struct {
	statement *scenario.Statement
	targets   []*Machine
	// partitions is set for a network partition.
	partitions func(link) bool
	undo       func()
	// recordEnd adds the end to the history.
	recordEnd func()
}

// ActiveFault describes a fault that is in force on a machine.
type ActiveFault struct {
	// Kind is the statement's name.
	Kind   string `json:"kind"`
	Target string `json:"target"`
	Line   int    `json:"line"`
}

// Active returns the faults that are in force.
func (j *Injector) Active() []ActiveFault {
	list := []ActiveFault{}
	for _, e := range j.effects {
		for _, m := range e.targets {
			list = append(list,
				ActiveFault{Kind: e.statement.Name, Target: m.Name(), Line: e.statement.Line})
		}
	}
	return list
}

// Impairment describes the first node that is paused, stalled, shutting down or cut off from
// another. It returns "" if there is none.
func (j *Injector) Impairment() string {
	nodes := j.stage.Nodes()
	for _, m := range nodes {
		switch {
		case j.find(m, "pause") != nil:
			return m.Name() + " is paused"
		case j.find(m, "stall") != nil:
			return m.Name() + " has a stalled disk"
		case isStopping(m):
			return m.Name() + " is shutting down"
		}
		for _, peer := range nodes {
			if j.blocked[link{m, peer}] {
				return m.Name() + " cannot reach " + peer.Name()
			}
		}
	}
	return ""
}

// announce adds a fault to the story, the timeline and the history. The subject of the text is the
// target or, if there are several, the network.
func (j *Injector) announce(in *injection, text string, targets ...*Machine) (end func()) {
	if f := in.Fault; f.After {
		text += ", after " + string(f.Point)
	} else if f.Point != "" {
		text += ", before " + string(f.Point)
	}
	actor := "network"
	if len(targets) == 1 {
		actor = targets[0].Name()
	}
	j.stage.Narrate(KindFault, actor, text)
	return j.stage.beginFault(in.Statement, targets...)
}

// begin announces a fault that lasts. The caller must set the effect's undo.
func (j *Injector) begin(in *injection, text string, targets ...*Machine) *effect {
	e := &effect{statement: in.Statement, targets: targets}
	e.recordEnd = j.announce(in, text, targets...)
	j.effects = append(j.effects, e)
	if in.Fault.For > 0 {
		j.stage.After(in.Fault.For, func() { j.expire(e) })
	}
	return e
}

// expire ends an effect whose time is up, unless that would run a client after Finish.
func (j *Injector) expire(e *effect) {
	halts := e.statement.Name == "kill" || e.statement.Name == "pause"
	if j.finished && halts && e.targets[0].IsClient() {
		return
	}
	j.end(e)
}

func (j *Injector) end(e *effect) {
	if j.discard(e) {
		e.undo()
	}
}

// discard removes an effect without undoing it, and reports whether it was in force.
func (j *Injector) discard(e *effect) bool {
	i := slices.Index(j.effects, e)
	if i < 0 {
		return false
	}
	j.effects = slices.Delete(j.effects, i, i+1)
	e.recordEnd()
	return true
}

// find returns a machine's effect of one of the kinds, or nil.
func (j *Injector) find(m *Machine, kinds ...string) *effect {
	for _, e := range j.effects {
		if slices.Contains(kinds, e.statement.Name) && slices.Contains(e.targets, m) {
			return e
		}
	}
	return nil
}

// HealAll ends every effect, and starts the nodes that have exited. Deferred faults still fire.
func (j *Injector) HealAll() { j.heal(func(*Machine) bool { return true }) }

// Heal runs a heal statement that has targets or between.
func (j *Injector) Heal(s *scenario.Statement) error {
	if s.Has("between") {
		return j.healBetween(s.List("between")[0], s.List("between")[1])
	}
	selected, err := j.stage.Select(s.List("target")...)
	if err != nil {
		return err
	}
	if !j.heal(selected) {
		return errors.New("no fault is in effect on " + machineNames(j.stage.List(selected)))
	}
	return nil
}

func (j *Injector) heal(selected Selection) (healed bool) {
	for _, e := range slices.Clone(j.effects) {
		if !slices.ContainsFunc(e.targets, selected) {
			continue
		}
		healed = true
		others := slices.DeleteFunc(slices.Clone(e.targets), selected)
		if len(others) == 0 {
			j.end(e)
			continue
		}
		e.targets = others // only a network partition has several targets
		j.restore(e, func(l link) bool { return selected(l.from) || selected(l.to) })
	}
	for _, m := range j.stage.Nodes() {
		if selected(m) && !m.Up() {
			j.start(m)
			healed = true
		}
	}
	return healed
}
