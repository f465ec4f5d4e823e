package apprun

import (
	"fmt"
	"slices"
	"time"

	"odradek/sim/apprun/bridge"
	"odradek/sim/faultspec"
)

const (
	// injectionsMax limits the faults that are waiting or active.
	injectionsMax = 1000
	// faultHistoryMax limits the faults that are kept for a run's result.
	faultHistoryMax = 10_000
)

// NemesisConfig selects the faults between Nemesis.Start and Nemesis.Heal.
type NemesisConfig struct {
	Classes FaultClasses
	// Script, if it is not nil, replaces the drawn faults. Each Fault.In counts from the first Start.
	Script []Fault
}

// Nemesis injects the faults of a run into the cluster and the applications that use it. Every
// method requires the cluster's lock.
type Nemesis struct {
	// Fired counts the faults that have taken effect.
	Fired int
	// History has the drawn or scripted faults that were triggered. As a Script, it repeats them.
	History []Fault

	cluster  *bridge.Cluster
	apps     *Supervisor
	sessions *groupSessions
	drawer   *drawer
	// script has the scripted faults that are not due yet.
	script     []Fault
	injections []*injection
	// missed has the requested faults that were withdrawn before they could take effect.
	missed []Fault
	// started is set from Start to Heal. epoch is the time of the first Start.
	started bool
	epoch   time.Duration
}

// An injection goes through these states in order, but may skip some.
type injectionState int

const (
	waiting injectionState = iota // for its time, its request or its target
	holding                       // its request
	active
	over
)

// faultOrigin is where a fault comes from.
type faultOrigin int

const (
	injected faultOrigin = iota
	scripted
	drawn
)

// injection is a fault in progress.
type injection struct {
	Fault
	origin faultOrigin
	state  injectionState
	// due is the earliest time of the next state.
	due    time.Duration
	victim victim
	// number is the value of Fired once the fault has taken effect.
	number int
	// undo ends the holding or the active state.
	undo func()
}

// newNemesis returns a nemesis that injects nothing until Inject or Start.
func newNemesis(c *bridge.Cluster, apps *Supervisor, seed uint64, config NemesisConfig) *Nemesis {
	n := &Nemesis{cluster: c, apps: apps, script: slices.Clone(config.Script)}
	if config.Script != nil {
		config.Classes = 0
	}
	n.drawer = newDrawer(n, seed, config.Classes)
	c.Observe(bridge.Observer{Tick: n.tick, Request: n.intercept, Response: n.intercept,
		Intercept: n.injectError})
	n.sessions = trackSessions(c, apps)
	return n
}

// Inject applies a fault, or makes it wait for its time or its request.
func (n *Nemesis) Inject(f Fault) error {
	err := n.checkTarget(f)
	if len(n.injections) >= injectionsMax {
		err = fmt.Errorf("%d faults are already waiting or active", injectionsMax)
	}
	immediate := f.In == 0 && f.Point == ""
	if err == nil && immediate {
		_, err = n.resolve(f, nil)
	}
	if err != nil {
		return fmt.Errorf("fault %q: %w", f, err)
	}
	n.advance(n.add(f, injected, f.In))
	return nil
}

// Start begins the drawn or scripted faults. It fails if the script names an unknown target.
func (n *Nemesis) Start() error {
	for _, f := range n.script {
		// A replayed script may name an instance that the test starts later.
		if err := n.checkTarget(f); err != nil && (f.TargetsBroker() || f.In == 0) {
			return fmt.Errorf("fault %q: %w", f, err)
		}
	}
	if n.epoch == 0 {
		n.epoch = n.cluster.Now()
	}
	n.started = true
	return nil
}

// Heal ends the active faults, withdraws those that are waiting, and stops drawing new ones.
func (n *Nemesis) Heal() {
	n.started = false
	for _, in := range n.injections {
		if in.state == holding {
			n.fire(in)
		}
		n.end(in)
	}
	n.injections = nil
}

// Status returns the faults that are in effect, with their victims, and those that are waiting.
func (n *Nemesis) Status() (inEffect, pending []Fault) {
	for _, in := range n.injections {
		switch in.state {
		case waiting, holding:
			pending = append(pending, in.Fault)
		case active:
			inEffect = append(inEffect, in.aimed())
		}
	}
	return inEffect, append(pending, n.script...)
}

// Missed returns the injected and scripted faults that have not taken effect.
func (n *Nemesis) Missed() []Fault {
	missed := slices.Concat(n.missed, n.script)
	for _, in := range n.injections {
		if in.state < active && in.origin != drawn {
			missed = append(missed, in.Fault)
		}
	}
	return missed
}

// Untried returns the selected classes of which no fault has been drawn and triggered.
func (n *Nemesis) Untried() FaultClasses { return n.drawer.untried }

func (n *Nemesis) add(f Fault, from faultOrigin, delay time.Duration) *injection {
	in := &injection{Fault: f, origin: from, due: n.cluster.Now() + delay}
	n.injections = append(n.injections, in)
	return in
}

func (n *Nemesis) tick() {
	if n.started {
		n.drawer.tick()
		n.script = slices.DeleteFunc(n.script, func(f Fault) bool {
			due := n.cluster.Now() >= n.epoch+f.In
			if due {
				n.add(f, scripted, 0)
			}
			return due
		})
	}
	for _, in := range n.injections {
		n.advance(in)
	}
	n.injections = slices.DeleteFunc(n.injections, func(in *injection) bool {
		return in.state == over
	})
}

// advance makes the transitions that depend on time.
func (n *Nemesis) advance(in *injection) {
	switch {
	case n.cluster.Now() < in.due:
	case in.state == waiting && in.Point == "":
		n.trigger(in, nil)
	case in.state == holding:
		n.fire(in)
	case in.state == active && in.For > 0:
		n.end(in)
	}
}

// intercept triggers the first fault that is waiting for a request or a response.
func (n *Nemesis) intercept(x *bridge.Exchange) {
	point := faultspec.PointOf(x.Request, x.Response)
	if point == "" {
		return
	}
	n.drawer.observe(x, point)
	for _, in := range n.injections {
		if in.Kind != faultspec.Error && in.aimsAt(point, x) && n.armed(in) && n.trigger(in, x) {
			return
		}
	}
}

// injectError fails an exchange with the first error fault that applies to it.
func (n *Nemesis) injectError(x *bridge.Exchange) {
	point := faultspec.PointOf(x.Request, x.Response)
	for _, in := range n.injections {
		if in.Kind != faultspec.Error || !in.aimsAt(point, x) {
			continue
		}
		if n.armed(in) {
			n.trigger(in, x)
		}
		// The name also matches the later processes of an instance.
		involved := in.victim.name == x.Process.Name || in.victim.broker == x.Broker
		if in.state != active || !involved {
			continue
		}
		delivered := x.Fail(in.Code)
		if delivered && in.For == 0 {
			in.state = over
		}
		return
	}
}

func (n *Nemesis) armed(in *injection) bool {
	return in.state == waiting && n.cluster.Now() >= in.due
}

// aimsAt reports whether the fault is for an exchange that has reached the given point.
func (in *injection) aimsAt(point faultspec.Point, x *bridge.Exchange) bool {
	return in.Point == point && in.After == (x.Response != nil)
}

// trigger starts a waiting fault, and reports whether its target allowed that. x may be nil.
func (n *Nemesis) trigger(in *injection, x *bridge.Exchange) bool {
	v, err := n.resolve(in.Fault, x)
	if err != nil {
		return false
	}
	in.victim = v
	if in.origin != injected && len(n.History) < faultHistoryMax {
		f := in.Fault
		// A tick is longer than a millisecond, so the truncated time is due in the same tick.
		f.In = (n.cluster.Now() - n.epoch).Truncate(time.Millisecond)
		n.History = append(n.History, f)
	}
	if in.Hold == 0 {
		n.fire(in)
		return true
	}
	in.state = holding
	in.due = n.cluster.Now() + in.Hold
	in.undo = x.Hold()
	return true
}

// fire applies a fault to its victim.
func (n *Nemesis) fire(in *injection) {
	if in.state == holding {
		in.undo()
	}
	if in.victim.check(in.Kind) != nil {
		n.end(in) // the victim has ended during the hold
		return
	}
	n.Fired++
	in.number = n.Fired
	if in.origin == drawn {
		n.drawer.untried &^= classOf(in.Fault)
	}
	n.cluster.Emit(bridge.Event{Kind: bridge.Fault, Who: in.victim.name, Text: in.aimed().String(),
		Number: in.number})
	in.state = active
	in.due = n.cluster.Now() + in.For
	in.undo = n.apply(in.Kind, in.victim)
	if in.undo == nil {
		in.state = over
	}
}

// end undoes an active fault, or withdraws a waiting one.
func (n *Nemesis) end(in *injection) {
	switch {
	case in.state == active:
		if text := recoveryText(in.Kind, in.victim); text != "" {
			n.cluster.Emit(bridge.Event{Kind: bridge.Recovery, Who: in.victim.name, Text: text,
				Number: in.number})
		}
		in.undo()
	case in.state < active && in.origin != drawn && len(n.missed) < faultHistoryMax:
		n.missed = append(n.missed, in.Fault)
	}
	in.state = over
}

// aimed returns the fault as it has happened.
func (in *injection) aimed() Fault {
	f := in.Fault
	f.Target = in.victim.name
	f.In = 0
	return f
}
