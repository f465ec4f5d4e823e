package stage

import (
	"fmt"
	"slices"
	"time"
)

// shutdownTimeout bounds the wait for a clean shutdown.
const shutdownTimeout = 10 * time.Minute

// outages are the faults that keep a process down. A machine has at most one.
var outages = []string{"kill", "power-loss", "stop", "restart", "wipe"}

func checkRunning(m *Machine) error {
	if !m.Up() {
		return fmt.Errorf("%s is not running", m.Name())
	}
	return nil
}

func checkNode(m *Machine) error {
	if m.Server == nil {
		return fmt.Errorf("%s is not a node", m.Name())
	}
	return nil
}

func (j *Injector) checkPowered(m *Machine) error {
	if j.find(m, "power-loss") != nil {
		return fmt.Errorf("%s is already switched off", m.Name())
	}
	return checkNode(m)
}

func (j *Injector) checkNotPaused(m *Machine) error {
	if j.find(m, "pause") != nil {
		return fmt.Errorf("%s is paused; heal or kill it first", m.Name())
	}
	return nil
}

func (j *Injector) checkActive(m *Machine) error {
	if err := checkRunning(m); err != nil {
		return err
	}
	return j.checkNotPaused(m)
}

func (j *Injector) checkStoppable(m *Machine) error {
	if isStopping(m) {
		return fmt.Errorf("%s is already shutting down", m.Name())
	}
	if err := checkNode(m); err != nil {
		return err
	}
	return j.checkActive(m)
}

func isStopping(m *Machine) bool {
	return m.Server != nil && m.Up() && m.Server.WasStopped(m.Incarnations())
}

// beginOutage replaces a machine's earlier outage.
func (j *Injector) beginOutage(in *injection, m *Machine, text string) {
	j.discard(j.find(m, outages...))
	j.begin(in, text, m).undo = func() { j.start(m) }
}

// crash ends a process. The message that triggered the fault is lost with it.
func (j *Injector) crash(in *injection, m *Machine, text string, end func()) {
	j.beginOutage(in, m, text)
	end()
	j.end(j.find(m, "pause"))
	if in.involves(m) {
		in.message.Drop(in.Name != "power-loss")
	}
}

// involves reports whether a message to or from a machine has triggered the fault.
func (in *injection) involves(m *Machine) bool {
	return in.message != nil && (in.message.From == m || in.message.To == m)
}

func (j *Injector) kill(in *injection, m *Machine) { j.crash(in, m, "is killed", m.Kill) }

func (j *Injector) powerLoss(in *injection, m *Machine) {
	fate := in.Get("unsynced")
	j.crash(in, m, "loses power; unsynced writes are "+fate, func() { m.SwitchOff(fate == "lost") })
}

func (j *Injector) stop(in *injection, m *Machine) {
	j.beginOutage(in, m, "begins a clean shutdown")
	m.Server.Stop()
}

func (j *Injector) restart(in *injection, m *Machine) {
	switch {
	case !m.Up() || isStopping(m):
	case m.Server == nil:
		j.kill(in, m)
	default:
		j.stop(in, m)
	}
	j.discard(j.find(m, outages...))
	j.start(m)
}

// start starts a process, once its predecessor has shut down. A new outage cancels that.
func (j *Injector) start(m *Machine) {
	switch {
	case j.find(m, outages...) != nil:
	case isStopping(m):
		j.stage.After(10*time.Millisecond, func() { j.start(m) })
	case !m.Up():
		j.stage.Narrate(KindHeal, m.Name(), "restarts")
		j.stage.Charge(startupWork)
		m.Start()
	}
}

// startupWork is the cost of a process's allocations and recovery, in turns.
const startupWork = 10_000

// awaitShutdown runs until the nodes that a statement stops have exited.
func (j *Injector) awaitShutdown(in *injection) error {
	if in.Name != "stop" && in.Name != "restart" {
		return nil
	}
	targets := j.stage.List(in.selected)
	exited, err := j.stage.Await(shutdownTimeout, func() bool {
		return !slices.ContainsFunc(targets, isStopping)
	})
	if err != nil {
		return err
	}
	if !exited {
		return fmt.Errorf("the shutdown has not ended after %v; use kill", shutdownTimeout)
	}
	for _, m := range targets {
		if in.Name == "restart" {
			j.start(m)
		}
	}
	return nil
}

// pause also holds the message that triggered it, as if the process had not yet sent or read it.
func (j *Injector) pause(in *injection, m *Machine) {
	unpin := func() {}
	if in.involves(m) {
		unpin = in.message.pin()
	}
	resume := m.Pause()
	j.begin(in, "is paused", m).undo = func() {
		if m.Up() {
			j.stage.Narrate(KindHeal, m.Name(), "resumes")
		} else if in.involves(m) {
			in.message.Drop(false)
		}
		resume()
		unpin()
	}
}
