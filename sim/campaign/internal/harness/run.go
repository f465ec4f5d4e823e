package harness

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/client"
	"odradek/sim/fault"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

// Run is the state that all clients, scenarios and invariants of one run share.
type Run struct {
	World   *sim.World
	Shape   *shape.Shape
	Cluster *Cluster
	// Bucket is the object store of all nodes, or nil.
	Bucket   *Bucket
	Ledger   *Ledger
	Recorder Recorder
	// BeforePowerLoss is the history before a power loss that was allowed to drop records, or nil.
	BeforePowerLoss *Recorder
	// Builder builds the batches of all clients, and Reader decodes the batches that they fetch.
	Builder *client.Builder
	Reader  *client.Reader
	// Commits tracks what the cluster has committed. It is nil for a single node.
	Commits CommitTracker
	// Corruption reports the corruption that was injected into a cluster's replicas.
	Corruption InjectedCorruption

	// TopicsCreated is set once the initial topics exist, and Ready once clients may start.
	TopicsCreated, Ready bool
	// Healed is set once fault injection has ended.
	Healed bool
	// Stopping is set once the actors must start no more operations.
	Stopping bool
	// Idled is set once the brokers have been idle long enough to finish their housekeeping.
	Idled bool
	// Expiring is set once the cleanup check has shortened the brokers' timeouts.
	Expiring bool
	// HealthySince is the event after which every request must succeed, or 0.
	HealthySince check.Event
	// StateLimitedUntil is the event until which client.state.max.bytes may be low, or 0.
	StateLimitedUntil check.Event

	// actors draw their operations from the plan; auxiliaries run tasks of their own.
	actors, auxiliaries []*Actor
	hooks               hooks
	coders              *coders
	// sites counts coverage sites. It is the trace of an arbitrary client, since all clients share the
	// counts.
	sites env.Trace
	pace  pace
	// steady is nil unless steady periods are being tracked.
	steady *steadyWatch
}

// New creates a world and the nodes of a shape. The configure functions edit each node's
// configuration. It fails if a node rejects its settings; otherwise the caller must call Release.
func New(c sim.Config, s *shape.Shape, configure ...func(*shape.Shape, *server.Config)) (*Run,
	error) {
	r := &Run{World: sim.New(c), Shape: s, Ledger: NewLedger(s.Nodes > 1)}
	r.Recorder.run = r
	r.recordDirectedFaults()
	if c.Record {
		r.recordCalls()
	}
	if s.Tiering != nil {
		r.Bucket = &Bucket{simobjects.New(), r.World.Trace().Directed}
	}
	var err error
	if r.Cluster, err = newCluster(r, configure); err != nil {
		return nil, err
	}
	r.coders = spareCoders.Get().(*coders)
	r.Builder, r.Reader = &r.coders.builder, &r.coders.reader
	return r, nil
}

// Release returns the run's buffers for reuse by the next run.
func (r *Run) Release() { r.coders.release() }

// Sometimes counts a coverage site, for code that does not run on a client.
func (r *Run) Sometimes(site string, hit bool) { r.sites.Sometimes(site, hit) }

const (
	// setupTime is the time for creating the initial topics under disk and network faults, and
	// setupTimeout the additional time after healing.
	setupTime    = time.Minute
	setupTimeout = 5 * time.Minute
	// ClusterSetupTime replaces setupTime in a cluster. It is shorter because even an idle cluster is
	// expensive to simulate.
	ClusterSetupTime = 10 * time.Second
	// SettleTime is how long clients continue after healing.
	SettleTime = 500 * time.Millisecond
	// StepTimeout limits each step of a run after setup.
	StepTimeout = 5 * time.Minute
)

// Within runs the world until a condition holds, and reports whether that took at most limit.
func (r *Run) Within(limit time.Duration, holds func() bool) bool {
	return r.World.RunWhile(r.World.Now().Plus(limit), func() bool { return !holds() })
}

// AwaitOrHeal is like Await, but ends the faults if the condition does not hold within the setup
// time.
func (r *Run) AwaitOrHeal(what string, holds func() bool) {
	lasts := setupTime
	if r.Shape.Nodes > 1 {
		lasts = ClusterSetupTime
	}
	r.Within(lasts, holds)
	if !holds() {
		r.Heal()
	}
	r.Await(what, setupTimeout, holds)
}

// Heal ends the faults.
func (r *Run) Heal() {
	for _, hook := range r.hooks.heal {
		hook()
	}
	r.World.Calm()
	for _, n := range r.Cluster.All {
		n.StartsAtHeal = n.Incarnations()
	}
	r.Healed = true
}

// AwaitSlowDisks waits for disk operations that a fault has delayed, and for work that depends on
// them.
func (r *Run) AwaitSlowDisks() {
	for _, n := range r.Cluster.All {
		if until := n.slowUntil().Plus(SettleTime); until > r.World.Now() {
			r.World.RunUntil(until)
		}
	}
}

// Await runs the world until a condition holds, and fails the run on timeout. A disk failure does
// not excuse a timeout, because the broker must recover from it.
func (r *Run) Await(what string, limit time.Duration, holds func() bool) {
	until := r.World.Now().Plus(limit)
	r.World.RunWhile(until, func() bool {
		return !holds() && !r.Cluster.FailsToStart() && !r.Cluster.Any((*Node).crashLoops)
	})
	for _, n := range r.Cluster.All {
		if n.crashLoops() && r.World.Failure() == nil {
			n.Violation("no-crash-loop", "After the faults end, a broker starts and keeps running.",
				"the broker is in a crash loop: %v", n.LastWord())
		}
		if n.FailsToStart() {
			n.KeepDown()
		}
	}
	if r.World.Failure() != nil || holds() || r.Cluster.FailsToStart() {
		return
	}
	r.World.Fail("world", fmt.Sprintf("timed out after %v waiting until %s", limit, what))
}

// AllDone reports whether every actor has finished, except those with a loop of their own.
func (r *Run) AllDone() bool {
	for _, a := range r.actors {
		if !a.Done && a.Loop == nil {
			return false
		}
	}
	return true
}

// CheckLeaks checks that brokers without clients have released their resources.
func (r *Run) CheckLeaks() {
	for _, n := range r.Cluster.Brokers {
		// A client that died while sending a frame may still hold memory.
		if r.World.Failure() == nil && n.Connections() == 0 && n.Buffered() != 0 {
			n.Fail("%d bytes of requests were never released", n.Buffered())
		}
	}
}

// RestartFinally is RestartAll with the shape's kind of shutdown, unless that is disabled.
func (r *Run) RestartFinally(after func(*Node)) {
	how := r.Shape.Shutdown
	kinds := []fault.Kind{how.Fault()}
	if r.Shape.LosesJournal {
		kinds = append(kinds, fault.DiskBitRot)
	}
	r.WithFaults(func() { r.RestartAll(how, after) }, kinds...)
}

// RestartAll shuts down all nodes and waits for them to restart. If after is not nil, it is called
// for each node once its shutdown has begun.
func (r *Run) RestartAll(how shape.Shutdown, after func(*Node)) {
	if r.World.Failure() != nil {
		return
	}
	before := map[*Node]int{}
	for _, n := range r.Cluster.All {
		before[n] = n.Incarnations()
		n.Restart(how)
		if after != nil {
			after(n)
		}
	}
	r.Await("the brokers restart", StepTimeout, func() bool {
		return !r.Cluster.Any(func(n *Node) bool { return n.Incarnations() <= before[n] })
	})
}
