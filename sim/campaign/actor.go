package campaign

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// role is what an actor does.
type role interface {
	// step does one operation, as op draws it.
	step(t *task.Task, op *chance.Stream)
	// finish ends what is under way, when no more operations come.
	finish(t *task.Task)
}

// actor is a client: a node with one task that does an operation after another.
type actor struct {
	run     *Run
	name    string
	process int
	node    *sim.Node
	world   *env.World
	client  *client.Client
	role    role
	done    bool
	// count counts the actor's operations, for what makes records distinct.
	count uint32
}

// addActor adds a client; make gives it its role.
func (r *Run) addActor(name string, make func(a *actor) role) {
	a := &actor{run: r, name: name, process: len(r.actors) + 1}
	if r.scan != nil {
		a.process++ // the scanner has the number after those that were there before it
	}
	a.role = make(a)
	r.actors = append(r.actors, a)
	a.node = r.world.AddClient(name, func(w *env.World) {
		a.boot(w)
		w.Loop.Spawn(name, a.live)
	})
}

// boot gives an actor its world.
func (a *actor) boot(w *env.World) {
	a.world = w
	a.client = a.newClient()
}

// newClient makes a client of the cluster, which knows its addresses.
func (a *actor) newClient() *client.Client {
	return client.New(a.options(), a.run.cluster.bootstrap()...)
}

// live is an actor's task. Each operation is a decision of the plan: leaving one
// out of a replay changes no other.
func (a *actor) live(t *task.Task) {
	if d, leads := a.role.(*admin); leads {
		d.setup(t)
	}
	for !a.run.ready {
		t.Sleep(a.run.shape.think)
	}
	if c, grouped := a.role.(*groupClient); grouped {
		a.liveInGroup(t, c)
		a.done = true
		return
	}
	for !a.run.stopping {
		value, wanted := a.run.world.Plan().Draw(fault.Operation, a.node.Index())
		if wanted {
			op := chance.New(value, "operation")
			a.count++
			a.role.step(t, &op)
		}
		t.Sleep(a.run.paced(a.pause()))
	}
	a.role.finish(t)
	a.client.Close()
	a.done = true
}

// complain fails the run.
func (a *actor) complain(format string, args ...any) {
	a.run.world.Fail(a.name, fmt.Sprintf(format, args...))
}

// complainOfLoss fails the run for something that is not there any more, unless
// that may be; see Run.lossExcused.
func (a *actor) complainOfLoss(format string, args ...any) {
	if !a.run.cluster.lossExcused() {
		a.complain(format, args...)
	}
}

// options are those of the actor's connections.
func (a *actor) options() client.Options {
	o := client.Options{World: a.world, ClientID: a.name, Stamp: a.run.record.stamp,
		LoginAt:  a.run.loginAt,
		Healed:   func() bool { return a.run.calm },
		Complain: func(sentence string) { a.complain("%s", sentence) }}
	o.Unthrottled, o.Timeouts, o.Observe = true, a.timeouts(), a.observe
	if g := a.run.shape.groups; g != nil && g.letter != "" {
		o.ClientID, o.Latin1 = a.name+g.letter, true
	}
	if a.run.shape.traits.throttles && a.name == heldProducer {
		o.ClientID, o.Unthrottled = heldClientID, false
	}
	return o
}

// observe is called with every response that the actor receives.
func (a *actor) observe(call *client.Call, response kmsg.Response, latency time.Duration) {
	a.run.noteProgress(response)
	if a.run.calmWatch != nil {
		a.checkLatency(call, latency)
		a.checkLeaderErrors(call, response, latency)
	}
}

// call asks some broker; a nil response means that nobody knows what became of the request.
func (a *actor) call(t *task.Task, request kmsg.Request) (*client.Call, kmsg.Response) {
	return callOver(t, a.client.Any(t), request)
}

// callLeader asks the leader of a partition.
func (a *actor) callLeader(t *task.Task, p kafka.TopicPartition,
	request kmsg.Request) (*client.Call, kmsg.Response) {
	return callOver(t, a.client.Leader(t, p), request)
}

// callOver asks over a connection, or nobody if that is nil.
func callOver(t *task.Task, conn *client.Conn, request kmsg.Request) (*client.Call, kmsg.Response) {
	if conn == nil {
		return &client.Call{Request: request}, nil
	}
	return conn.Call(t, request)
}

// drawBroker draws a broker's address, for who speaks to it in a way that no client does.
func (a *actor) drawBroker(op *chance.Stream) env.Address {
	nodes := a.run.cluster.nodes
	return nodes[op.Below(uint64(len(nodes)))].Address()
}

// note tells the run's story what the actor saw.
func (a *actor) note(kind, subject string, x, y int64) { a.world.Trace.Event(kind, subject, x, y) }

// between draws a version in [low, high].
func between(op *chance.Stream, low, high int16) int16 {
	return low + int16(op.Below(uint64(high-low)+1))
}
