package steptest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

const (
	pollInterval = 10 * time.Millisecond
	// cleanupTime covers the work that an action leaves to the background.
	cleanupTime = 30 * time.Millisecond
	// holdTime is long enough for a controlled shutdown, and shorter than a broker's session.
	holdTime = time.Second
	timeout  = 90 * time.Second
)

// world is one case.
type world struct {
	model
	c        *enumerate.Case
	injector enumerate.Injector
	sim      *sim.World
	cluster  *cluster.Cluster
	nodes    []*node
	client   *sim.Node
	// actors are the running actions, and current is the one that the test performs.
	actors  []*actor
	current action
}

func newWorld(c *enumerate.Case, nodes int) *world {
	w := &world{c: c, sim: sim.New(sim.Config{Seed: 1})}
	w.cluster = cluster.New(w.sim, invariants.Config{})
	w.cluster.AddHaltCause(func(n *server.Node, _ error) bool { return w.nodes[n.ID-1].faulted })
	c.Cleanup(func() {
		w.injector.Armed = false
		if report := w.cluster.Close(); report.Failure != nil {
			c.Error(report)
		}
	})
	bucket := simobjects.New()
	for i := range nodes {
		n := w.addNode(kafka.BrokerID(i+1), cluster.Voters(nodes))
		n.Bucket = bucket
		w.nodes = append(w.nodes, n)
	}
	w.client = w.sim.AddClient("client", func(*env.World) {})
	w.injector = enumerate.Injector{Case: c, Duration: holdTime, Deviations: w.deviations()}
	w.sim.RunFor(pollInterval)
	w.do("fill", (*actor).fill)
	w.await(w.checkConverged)
	return w
}

func (w *world) nodeOf(s enumerate.Step) *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.Name() == s.Process.Name })]
}

func (w *world) deviations() []enumerate.Deviation {
	all := enumerate.Errors()
	for i, d := range all {
		all[i].Inject = func(s enumerate.Step) enumerate.Outcome {
			w.nodeOf(s).faulted = true
			return d.Inject(s)
		}
	}
	all = append(all,
		enumerate.Crash("kill", func(s enumerate.Step) { w.crash(w.nodeOf(s), false) }),
		enumerate.Crash("power loss", func(s enumerate.Step) { w.crash(w.nodeOf(s), true) }))
	for _, a := range actions(len(w.nodes)) {
		if a.overtakes {
			allowed := func() bool { return w.allows(a) }
			all = append(all, enumerate.Overtake(a.name, allowed, func() func() bool { return w.start(a) }))
		}
	}
	for i, d := range all {
		all[i].Applies = func(s enumerate.Step) bool {
			n, focus := w.nodeOf(s), w.current.focus
			return n.Up() && !n.Doomed() && (focus == nil || focus(n, s)) && d.Applies(s)
		}
	}
	return all
}

// allows reports whether an action may start now.
func (w *world) allows(a action) bool {
	return !slices.ContainsFunc(w.actors, func(other *actor) bool {
		return other.name == a.name || (a.subject != "" && other.subject == a.subject)
	})
}

// start runs an action in a new task of the client.
func (w *world) start(what action) (done func() bool) {
	a := &actor{world: w, action: what, topic: w.latest}
	w.actors = append(w.actors, a)
	w.c.Logf("%v: %s begins", time.Duration(w.sim.Now()), a.name)
	w.client.Spawn(0, a.name, func(t *task.Task, shard *env.World) {
		a.task = t
		a.shard = shard
		a.run(a)
		w.c.Logf("%v: %s ends", time.Duration(w.sim.Now()), a.name)
		w.actors = slices.DeleteFunc(w.actors, func(other *actor) bool { return other == a })
	})
	return func() bool { return !slices.Contains(w.actors, a) }
}

func (w *world) do(name string, run func(*actor)) {
	w.start(action{name: name, run: run})
	w.await(w.checkIdle)
}

func (w *world) checkIdle() (err error) {
	for _, a := range w.actors {
		err = errors.Join(err, fmt.Errorf("%s does not end; the last error code is %v", a.name, a.code))
	}
	return err
}

// await runs the world until a check passes.
func (w *world) await(check func() error) {
	deadline := w.sim.Now().Plus(timeout)
	for check() != nil {
		if w.sim.Now() > deadline {
			w.c.Fatalf("after %v: %v", timeout, errors.Join(w.checkIdle(), w.checkConverged()))
		}
		if !w.sim.RunFor(pollInterval) || w.c.Failed() {
			w.c.FailNow()
		}
		for _, n := range w.nodes {
			w.operate(n)
		}
		w.checkFollowers()
	}
}

// perform runs an action and its background work while steps may deviate.
func (w *world) perform(a action) {
	w.current = a
	w.injector.Armed = true
	w.start(a)
	w.await(w.checkIdle)
	w.sim.RunFor(cleanupTime)
	w.injector.Armed = false
	w.await(w.checkIdle)
	w.await(w.checkConverged)
}

// finish checks the running nodes, and checks again after all of them have lost power.
func (w *world) finish() {
	w.do("abort", endTransaction(aborted))
	w.await(w.checkConverged)
	w.do("read", (*actor).checkRecords)
	for _, n := range w.nodes {
		w.crash(n, true)
	}
	w.await(w.checkConverged)
	w.do("produce", (*actor).produceToAll)
	w.do("read after a power loss", (*actor).checkRecords)
}
