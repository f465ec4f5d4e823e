package steptest

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
)

const (
	// cleanupTime covers the work that an action leaves to the background.
	cleanupTime = 20 * time.Millisecond
	// restTime covers every retry interval.
	restTime    = 3 * time.Second
	attemptsMax = 10
)

// world is one case: a series of processes.
type world struct {
	setup
	c        *enumerate.Case
	injector enumerate.Injector
	process  *process
	// unfinished has the actions that must be started or retried.
	unfinished []action
	// relapses is set if the next startup loses power before it begins a new run of the journal.
	relapses bool
}

func newWorld(c *enumerate.Case, s setup) *world {
	w := &world{setup: s, c: c}
	w.injector = enumerate.Injector{Case: c, Duration: 50 * time.Millisecond}
	if s.faults {
		w.injector.Deviations = append(enumerate.Errors(), w.crashes()...)
	}
	for _, a := range actions() {
		if s.rivals && a.roles != crashing {
			allowed := func() bool { return w.process.allows(a) }
			start := func() func() bool { return w.start(a) }
			w.injector.Deviations = append(w.injector.Deviations, enumerate.Overtake(a.name, allowed, start))
		}
	}
	disks := [2]*disktest.Disk{disktest.New(), disktest.New()}
	p := w.newProcess(state{disks, &model{history: &history{absent: true}}})
	w.process = p
	w.require("the first startup", p.do(p.boot))
	w.require("filling the log", p.do(p.fill))
	return w
}

func (w *world) crashes() []enumerate.Deviation {
	return []enumerate.Deviation{
		enumerate.Crash("kill", func(enumerate.Step) { w.process.end(w.process.afterKill()) }),
		enumerate.Crash("power loss", func(enumerate.Step) {
			w.process.end(w.process.afterPowerLoss(loseUnsynced))
		}),
		enumerate.Crash("kill, and a power loss after the replay", func(enumerate.Step) {
			w.process.end(w.process.afterKill())
			w.relapses = true
		}),
		enumerate.Crash("power loss with torn writes", func(enumerate.Step) {
			fates := rand.New(rand.NewPCG(uint64(w.injector.Steps), 0))
			w.process.end(w.process.afterPowerLoss(fates.IntN))
		}),
	}
}

func (w *world) require(what string, err error) {
	if err != nil {
		w.c.Fatalf("%s: %v", what, err)
	}
}

// perform runs an action until it, and every action that overtakes it, has succeeded.
func (w *world) perform(a action) {
	w.unfinished = []action{a}
	for attempt := 0; len(w.unfinished) > 0; attempt++ {
		next := w.unfinished[0]
		w.unfinished = w.unfinished[1:]
		if attempt == attemptsMax {
			w.c.Fatalf("%s cannot be completed", next.name)
		}
		w.attempt(next)
		w.rest()
	}
}

// attempt runs an action and its background work while steps may deviate.
func (w *world) attempt(a action) {
	p := w.process
	if p.model.absent {
		w.require("creating the log again", p.do(p.create))
	}
	isIdle := func() bool { return p.running == 0 }
	w.injector.Armed = true
	w.start(a)
	p.await(isIdle)
	w.checkImages(p)
	before := w.injector.Deviated
	p.idle(cleanupTime)
	w.injector.Armed = false
	p.await(isIdle)
	if w.injector.Deviated != before {
		w.checkImages(p)
	}
}

// start runs an action in a new task.
func (w *world) start(a action) (done func() bool) {
	p := w.process
	w.c.Logf("%s begins", a.name)
	p.running++
	p.busy |= a.roles
	w.unfinished = append(w.unfinished, a)
	handle := p.loop.Spawn(a.name, func(t *task.Task) {
		var err error
		if !p.model.absent {
			err = a.run(p, t)
		}
		w.c.Logf("%s returns %v", a.name, err)
		p.running--
		p.busy &^= a.roles
		if err == nil {
			w.unfinished = slices.DeleteFunc(w.unfinished, func(b action) bool { return b.name == a.name })
		} else if !p.expects(err) {
			w.c.Errorf("%s: %v", a.name, err)
		}
	})
	return func() bool { return !handle.Alive() }
}

// allows reports whether an action may start now.
func (p *process) allows(a action) bool {
	return p.booted && !p.model.absent && p.log.Failed() == nil && p.busy&a.roles == 0
}

// expects reports whether a deviation explains an error.
func (p *process) expects(err error) bool {
	if p.left != nil || (p.hadIOError() && errors.Is(err, env.ErrIO)) {
		return true
	}
	expected := []error{env.ErrNoSpace, log.ErrInterrupted, log.ErrClosed}
	if p.model.corrupt != nil {
		expected = append(expected, log.ErrCorrupt)
	}
	return slices.ContainsFunc(expected, func(one error) bool { return errors.Is(err, one) })
}

// rest restarts the process if necessary, lets it finish its background work, and checks it.
func (w *world) rest() {
	p := w.process
	p.idle(restTime)
	if err := p.failure(); err != nil && p.left == nil {
		if !p.hadIOError() {
			w.c.Fatalf("a log directory has failed without an I/O error: %v", err)
		}
		p.end(p.afterPowerLoss(loseUnsynced))
	}
	if p.left == nil && p.hadIOError() && p.checkFiles() != nil {
		p.end(p.afterKill()) // a temporary file whose removal fails is left to the next startup
	}
	if p.left != nil {
		p = w.restart()
		p.idle(restTime)
	}
	w.require("the running log", p.do(p.check))
	w.require("the files", p.checkFiles())
}

// restart boots new processes until one recovers.
func (w *world) restart() *process {
	for {
		w.c.Logf("restart")
		w.process.loop.Close()
		p := w.newProcess(*w.process.left)
		w.process = p
		w.injector.Armed = true
		err := p.do(p.boot)
		w.injector.Armed = false
		if err == nil {
			err = p.failure()
		}
		if err == nil && p.left == nil {
			return p
		}
		if !p.expects(err) || errors.Is(err, log.ErrCorrupt) {
			w.require("recovery", err)
		}
		p.end(p.afterKill())
	}
}

// checkImages recovers copies of the disks as a power loss would leave them now.
func (w *world) checkImages(of *process) {
	if of.left != nil {
		return
	}
	armed := w.injector.Armed
	w.injector.Armed = false
	p := w.newProcess(of.afterPowerLoss(loseUnsynced))
	w.require("recovery from a power loss after the action", p.do(p.boot))
	w.require("the log after that power loss", p.do(p.check))
	if w.injector.Deviated == 0 {
		p = w.newProcess(of.afterPowerLoss(loseUnsynced))
		w.require("recovery without the log's directory", p.do(p.checkLossIsNoticed))
	}
	w.injector.Armed = armed
}

// checkLossIsNoticed removes the directory of a log with records. Recovery must report that.
func (p *process) checkLossIsNoticed(t *task.Task) error {
	m := p.model
	if m.absent || m.syncedEnd <= m.localStart {
		return nil
	}
	disk := p.disks[m.home]
	if err := log.RemoveLeftover(t, disk, logDir); err != nil {
		return err
	}
	recovered, err := log.Recover(t, disk, 0)
	if err == nil && !slices.Contains(recovered.Missing, partition()) {
		return errors.New("the log is not reported as missing")
	}
	return nil
}

// finish requires that the process can shut down, and then has no open file.
func (w *world) finish() {
	p := w.process
	w.require("the last shutdown", p.do(p.shutDown))
	for _, m := range p.mounts {
		for _, name := range m.OpenFiles() {
			// Journal.Close leaves a file that is being created or recycled to the end of the process.
			if !strings.HasPrefix(name, "journal/") {
				w.c.Errorf("%s is still open on %s", name, m.Name)
			}
		}
	}
}
