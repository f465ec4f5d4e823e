package stage

import (
	"errors"
	"fmt"
	"slices"

	"odradek/lab/scenario"
)

// faultsMax limits the faults that are deferred or in effect.
const faultsMax = 200

// Injector injects and heals the faults of a run.
//
// A statement takes effect at once, or waits for its time or its request. It then leaves effects
// (faults_effect.go), which last until their duration is over or they are healed. A fault that
// cannot take effect is an error or, if it was deferred, a Miss. It is never ignored.
type Injector struct {
	stage    *Stage
	deferred []*injection
	effects  []*effect
	// blocked has the links that are cut in the network.
	blocked map[link]bool
	// finished is set by Finish.
	finished bool
}

// injection is a fault statement that is being run.
type injection struct {
	*scenario.Statement
	// armed is set while the fault waits for its request.
	armed bool
	// message has triggered the fault, or is nil. It is held until unpin is called.
	message *message
	unpin   func()
	// selected has the targets, from the moment at which the fault is triggered.
	selected Selection
}

// NewInjector returns an injector without faults.
func NewInjector(s *Stage, t *Traffic) *Injector {
	j := &Injector{stage: s, blocked: map[link]bool{}}
	t.onSend = j.intercept
	return j
}

// Inject runs a fault statement.
func (j *Injector) Inject(s *scenario.Statement) error {
	if len(j.deferred)+len(j.effects) >= faultsMax {
		return fmt.Errorf("at most %d faults can be deferred or in effect", faultsMax)
	}
	in := &injection{Statement: s}
	switch {
	case s.Fault.Point == "" && s.Fault.In == 0:
		if err := j.apply(in); err != nil {
			return err
		}
		return j.awaitShutdown(in)
	case s.Fault.Point == "":
		j.stage.After(s.Fault.In, func() { j.fire(in) })
	case s.Fault.In == 0:
		in.armed = true
	default:
		j.stage.After(s.Fault.In, func() { in.armed = true })
	}
	j.deferred = append(j.deferred, in)
	return nil
}

// intercept triggers the first fault that waits for a message to or from one of its targets.
func (j *Injector) intercept(m *message) {
	for _, in := range j.deferred {
		if !in.armed || in.Fault.After != m.isResponse() || in.Fault.Point != m.Point() {
			continue
		}
		selected, err := j.stage.Select(in.List("target")...)
		if err != nil || (!selected(m.From) && !selected(m.To)) {
			continue
		}
		in.armed = false
		in.selected = selected
		in.message = m
		in.unpin = m.pin()
		j.stage.After(in.Fault.Hold, func() { j.fire(in) })
		return
	}
}

// fire applies a deferred fault, unless it has been withdrawn.
func (j *Injector) fire(in *injection) {
	if !slices.Contains(j.deferred, in) {
		return
	}
	if err := j.apply(in); err != nil {
		j.stage.Miss(in.Statement, err.Error())
	}
	j.remove(in)
}

func (j *Injector) remove(in *injection) {
	j.deferred = slices.DeleteFunc(j.deferred, func(other *injection) bool { return other == in })
	if in.unpin != nil {
		in.unpin()
	}
}

// Finish reports the faults that are still deferred. From then on, no client restarts or resumes.
func (j *Injector) Finish() {
	j.finished = true
	for _, in := range slices.Clone(j.deferred) {
		reason := "the scenario ended before its time"
		if in.armed {
			reason = "its target never sent or received such a message of a client"
		}
		j.stage.Miss(in.Statement, reason)
		j.remove(in)
	}
}

// faultAction is a fault that applies to each target separately.
type faultAction struct {
	// check returns the reason why the fault cannot apply to a machine.
	check func(*Machine) error
	apply func(*injection, *Machine)
}

func (j *Injector) apply(in *injection) (err error) {
	if in.selected == nil {
		if in.selected, err = j.stage.Select(in.List("target")...); err != nil {
			return err
		}
	}
	switch in.Name {
	case "isolate":
		return j.isolate(in)
	case "cut":
		return j.blockLinks(in)
	case "disconnect":
		return j.disconnect(in)
	case "delay":
		j.delay(in)
		return nil
	case "corrupt":
		return j.corrupt(in, j.stage.List(in.selected)[0])
	}
	return j.applyToEach(in, map[string]faultAction{
		"kill":       {checkRunning, j.kill},
		"power-loss": {j.checkPowered, j.powerLoss},
		"stop":       {j.checkStoppable, j.stop},
		"restart":    {j.checkNotPaused, j.restart},
		"pause":      {j.checkActive, j.pause},
		"stall":      {j.checkNotStalled, j.stall},
		"wipe":       {checkNode, j.wipe},
	}[in.Name])
}

// applyToEach skips the targets to which a fault cannot apply, and fails if that leaves none.
func (j *Injector) applyToEach(in *injection, a faultAction) error {
	problem := errors.New("the target has no machine")
	applied := false
	for _, m := range j.stage.List(in.selected) {
		if err := a.check(m); err != nil {
			problem = err
			continue
		}
		a.apply(in, m)
		applied = true
	}
	if applied {
		return nil
	}
	return problem
}
