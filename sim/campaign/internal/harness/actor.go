package harness

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
)

// Role defines an actor's behaviour.
type Role interface {
	// Step performs one operation, with op as its source of randomness.
	Step(t *task.Task, op *chance.Stream)
	// Finish completes in-flight work after the last operation.
	Finish(t *task.Task)
}

// Actor is a client: a simulated machine with one task that performs operations sequentially.
type Actor struct {
	Run     *Run
	Name    string
	Process int
	Node    *sim.Node
	World   *env.World
	Client  *client.Client
	role    Role
	Done    bool
	// Count numbers the actor's operations, to make records distinct.
	Count uint32
	// Cue is set during an operation that a cue has started. The actor awaits nextCue at paused.
	Cue, nextCue *Cue
	paused       task.Signal
	// naps is nil unless Outlive has found a short lifetime.
	naps *napper
	// job is set during Inspect.
	job func(*task.Task)

	// The role's constructor may set the remaining fields.

	// Prepare runs before the actor waits for the run to be ready.
	Prepare func(*task.Task)
	// Loop replaces the default of calling Operate and then the role's Finish.
	Loop func(*task.Task)
	// ThinkTime is the pause between two operations.
	ThinkTime time.Duration
	// TakesCues lets a cue end that pause; see cue.go.
	TakesCues bool
	// ShortTimeouts gives most connections a short request timeout in a paced run; see pace.go.
	ShortTimeouts bool
	// ExpectsDelays exempts an actor that is throttled or stops reading from the latency check.
	ExpectsDelays bool
	// ExpectsErrors exempts an actor that sends invalid requests from the check for transient errors.
	ExpectsErrors bool
}

// AddActor adds a client with the role that newRole returns.
func (r *Run) AddActor(name string, newRole func(a *Actor) Role) {
	a := &Actor{Run: r, Name: name, Process: len(r.actors) + 1, ThinkTime: r.Shape.ThinkTime}
	if len(r.auxiliaries) > 0 {
		a.Process++ // skip the process number that the first auxiliary client has taken
	}
	a.role = newRole(a)
	r.actors = append(r.actors, a)
	a.Node = r.addClient(name, func(w *env.World) {
		a.boot(w)
		w.Loop.Spawn(name, a.main)
	})
}

// AddActors adds count clients, named name-1, name-2 and so on.
func (r *Run) AddActors(count int, name string, newRole func(*Actor) Role) {
	for i := range count {
		r.AddActor(fmt.Sprintf("%s-%d", name, i+1), newRole)
	}
}

// AddAuxiliary adds an auxiliary client, which runs main instead of operations from the fault plan.
func (r *Run) AddAuxiliary(name string, main func(*task.Task)) *Actor {
	a := &Actor{Run: r, Name: name, Process: len(r.actors) + len(r.auxiliaries) + 1}
	r.auxiliaries = append(r.auxiliaries, a)
	a.Node = r.addClient(name, func(w *env.World) {
		a.boot(w)
		w.Loop.Spawn(name, main)
	})
	return a
}

// AddInspector adds an auxiliary client that is idle except during Inspect.
func (r *Run) AddInspector(name string) (a *Actor) {
	a = r.AddAuxiliary(name, func(t *task.Task) {
		for {
			for a.job == nil {
				t.Sleep(PollInterval)
			}
			a.job(t)
			a.Client.Close()
			a.job = nil
		}
	})
	return a
}

// Inspect runs a job on an inspector, and waits until it has ended and closed its connections.
func (a *Actor) Inspect(what string, limit time.Duration, job func(*task.Task)) {
	a.job = job
	a.Run.Await(what, limit, func() bool { return a.job == nil })
}

// AddScripted adds a client that a scenario drives with Do, and waits until it has booted.
func (r *Run) AddScripted(name string) *Actor {
	a := &Actor{Run: r, Name: name, Process: len(r.actors) + 2}
	a.Node = r.addClient(name, a.boot)
	r.Await("the scripted client has started", StepTimeout, func() bool { return a.Client != nil })
	return a
}

// addClient adds a client's machine. Its random choices do not depend on the other clients.
func (r *Run) addClient(name string, boot sim.Boot) *sim.Node {
	n := r.World.AddClient(name, boot)
	n.KeyByName()
	return n
}

// Actors returns the clients that AddActor has added, in order.
func (r *Run) Actors() []*Actor { return r.actors }

// boot sets the actor's world and creates its client.
func (a *Actor) boot(w *env.World) {
	a.World, a.Run.sites = w, w.Trace
	a.Client = a.NewClient()
}

// NewClient creates a client with the cluster's bootstrap addresses.
func (a *Actor) NewClient() *client.Client {
	return client.New(a.Options(), a.Run.Cluster.Bootstrap()...)
}

// Finish implements Role for the roles that embed an Actor and leave nothing in flight.
func (*Actor) Finish(*task.Task) {}

// main is the actor's task.
func (a *Actor) main(t *task.Task) {
	if a.Prepare != nil {
		a.Prepare(t)
	}
	for !a.Run.Ready {
		t.Sleep(a.Run.Shape.ThinkTime)
	}
	if a.Loop != nil {
		a.Loop(t)
	} else {
		a.Operate(t)
		a.role.Finish(t)
		a.Client.Close()
	}
	a.Done = true
}

// Operate runs the role's operations until the run is stopping. Each operation takes its randomness
// from its own decision in the fault plan, so a replay can omit one operation without changing the
// others.
func (a *Actor) Operate(t *task.Task) {
	for !a.Run.Stopping {
		value, wanted := a.Run.World.Plan().Draw(fault.Operation, a.Node.Index())
		if wanted {
			op := chance.New(value, "operation")
			a.Count++
			a.role.Step(t, &op)
		}
		a.nap(t)
		a.pause(t, a.Run.paced(a.ThinkTime))
	}
}

// Fail fails the run for a violation of the rule sound-answer.
func (a *Actor) Fail(format string, args ...any) {
	a.Run.World.Fail(a.Name, fmt.Sprintf(format, args...))
}

// Violation fails the run because the actor has observed a violation of a named rule.
func (a *Actor) Violation(rule, expected, format string, args ...any) {
	a.Run.Violation(rule, expected, a.Name, format, args...)
}

// FailOnLoss fails the run for missing data, unless loss is allowed.
func (a *Actor) FailOnLoss(format string, args ...any) {
	if !a.ExcusesLoss() {
		a.Fail(format, args...)
	}
}

// ExcusesLoss reports whether data that the actor misses may have been lost; see
// Cluster.LossAllowed.
func (a *Actor) ExcusesLoss() bool {
	return LostLastFrame.Excuses(a.Run, a.Run.Cluster.LossAllowed())
}

// Options returns the actor's connection options.
func (a *Actor) Options() client.Options {
	o := client.Options{World: a.World, ClientID: a.Name, Stamp: a.Run.Recorder.Stamp,
		Healed:   func() bool { return a.Run.Healed },
		Complain: func(sentence string) { a.Fail("%s", sentence) }}
	o.Unthrottled, o.Timeouts, o.Observe = true, a.timeouts(), a.observe
	for _, hook := range a.Run.hooks.options {
		hook(a, &o)
	}
	return o
}

// observe is called with every response that the actor receives.
func (a *Actor) observe(call *client.Call, response kmsg.Response, latency time.Duration) {
	a.Run.noteProgress(response)
	for _, hook := range a.Run.hooks.response {
		hook(a, call, response, latency)
	}
}

// Call sends a request to any broker. A nil response means that the outcome is unknown.
func (a *Actor) Call(t *task.Task, request kmsg.Request) (*client.Call, kmsg.Response) {
	return Call(t, a.Client.Any(t), request)
}

// CallLeader sends a request to a partition's leader.
func (a *Actor) CallLeader(t *task.Task, p kafka.TopicPartition,
	request kmsg.Request) (*client.Call, kmsg.Response) {
	return Call(t, a.Client.Leader(t, p), request)
}

// DrawBroker returns a random broker address, for raw connections.
func (a *Actor) DrawBroker(op *chance.Stream) env.Address {
	nodes := a.Run.Cluster.Brokers
	return nodes[op.Below(uint64(len(nodes)))].Address()
}

// TraceEvent records an observation in the run's trace.
func (a *Actor) TraceEvent(kind, subject string, x, y int64) {
	a.World.Trace.Event(kind, subject, x, y)
}

// DrawPartition chooses a partition to write to or read from, and prefers that of a cue. The topic
// is nil if there is none.
func (a *Actor) DrawPartition(op *chance.Stream) (*Topic, int32) {
	usable := a.Run.Ledger.Usable()
	if len(usable) == 0 {
		return nil, 0
	}
	for _, t := range usable {
		if cue := a.Cue; cue != nil && cue.Partition.Topic == t.ID &&
			int32(cue.Partition.Partition) < t.Partitions {
			return t, int32(cue.Partition.Partition)
		}
	}
	t := usable[op.Below(uint64(len(usable)))]
	return t, int32(op.Below(uint64(max(1, t.Partitions))))
}

// Do runs a function on the client and waits for it to finish. The parameter "what" is the task's
// name, which is part of the trace hash.
func (a *Actor) Do(what string, do func(t *task.Task)) {
	if a.Run.World.Failure() != nil {
		return
	}
	done := false
	a.Node.Spawn(0, what, func(t *task.Task, _ *env.World) {
		do(t)
		done = true
	})
	a.Run.Await(what, StepTimeout, func() bool { return done })
}

// PollInterval is how often an auxiliary client polls for work or retries a request.
const PollInterval = 10 * time.Millisecond
