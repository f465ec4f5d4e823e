package steptest

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/cluster"
	"odradek/sim/invariants"
	"odradek/sim/server"
)

const (
	// retryTimeout is how long a request may be retried, or a condition awaited.
	retryTimeout = 20 * time.Second
	flushTime    = 100 * time.Microsecond
)

// orderRun is the simulated world of one case, and the history of its clients.
type orderRun struct {
	c       *enumerate.Case
	world   *sim.World
	cluster *cluster.Cluster
	nodes   []*server.Node
	driver  *sim.Node
	// pending, if set, is a choice for which the world has to stop.
	pending func()

	history []*exchange
	// stamps numbers the requests and responses, and values the records.
	stamps, values int
	// producer is the transactional producer, if the scenario has one.
	producer *kmsg.InitProducerIDResponse
}

// exchange is a request and its outcome.
type exchange struct {
	conn    *connection
	request kmsg.Request
	// response is nil if the outcome is unknown. returned is 0 while the client waits.
	response         kmsg.Response
	called, returned int
}

func (e *exchange) done() bool { return e.returned != 0 }

func newOrderRun(c *enumerate.Case) *orderRun {
	world := sim.New(sim.Config{Seed: 1, TurnCost: time.Microsecond, Log: c.Tracing()})
	c.Cleanup(func() {
		report := world.Close()
		if report.Failure != nil && !c.Failed() {
			c.Error(report.Failure)
		}
		if c.Failed() {
			last := report.Story[max(0, len(report.Story)-20):]
			c.Logf("the end of the log:\n%s", strings.Join(last, "\n"))
		}
	})
	return &orderRun{c: c, world: world,
		cluster: cluster.New(world, invariants.Config{Unscripted: true}),
		driver:  world.AddClient("client", func(*env.World) {})}
}

// addNode adds a node with settings of the form "name=value". It does not restart by itself.
func (r *orderRun) addNode(c server.Config, settings ...string) *server.Node {
	c.Journal = journal.Options{FileBytes: 32 * env.BlockSize, CommitBytes: 4 * env.BlockSize}
	for _, setting := range append(settings, "transaction.state.log.num.partitions=1") {
		name, value, _ := strings.Cut(setting, "=")
		c.Settings.Flags = append(c.Settings.Flags, config.Entry{Name: name, Value: value})
	}
	n := suite.Must(r.cluster.Add(c))
	n.KeepDown()
	n.Disk().FixLatency(flushTime)
	r.nodes = append(r.nodes, n)
	return n
}

// runUntil runs the world until a condition holds, for at most d, and reports whether it holds.
func (r *orderRun) runUntil(d time.Duration, condition func() bool) bool {
	deadline := r.world.Now().Plus(d)
	for {
		stopped := r.world.RunWhile(deadline, func() bool { return r.pending == nil && !condition() })
		if f := r.world.Failure(); f != nil {
			r.c.Fatalf("%v\n%s", f, f.Detail)
		}
		if !stopped {
			r.world.RunUntil(deadline)
		}
		if r.pending == nil {
			return stopped
		}
		choose := r.pending
		r.pending = nil
		choose()
	}
}

func (r *orderRun) runFor(d time.Duration) { r.runUntil(d, func() bool { return false }) }

// await fails the case unless a condition comes to hold.
func (r *orderRun) await(what string, condition func() bool) {
	if !r.runUntil(retryTimeout, condition) {
		r.c.Fatalf("timed out waiting for %s", what)
	}
}

// connection is a client's connection. conn is nil if it could not be opened.
type connection struct {
	run  *orderRun
	conn *client.Conn
}

func (r *orderRun) connect(n *server.Node) *connection {
	c := &connection{run: r}
	dialled := false
	r.driver.Spawn(0, "connect", func(t *task.Task, w *env.World) {
		options := client.Options{World: w, ClientID: "test", Stamp: func() int64 { return 1 },
			Complain: func(sentence string) { r.world.Fail("client", sentence) }}
		c.conn, _ = client.Dial(t, options, n.Address(), t.Now().Plus(time.Second))
		dialled = true
	})
	r.await("a connection attempt", func() bool { return dialled })
	return c
}

// send starts a request, which times out after client.RequestTimeout.
func (c *connection) send(request kmsg.Request) *exchange {
	r := c.run
	r.stamps++
	e := &exchange{conn: c, request: request, called: r.stamps}
	r.history = append(r.history, e)
	r.driver.Spawn(0, "request", func(t *task.Task, _ *env.World) {
		if c.conn != nil {
			_, e.response = c.conn.Call(t, request)
		}
		r.stamps++
		e.returned = r.stamps
		r.c.Logf("%s returns %v", kmsg.NameForKey(request.Key()), codesOf(e.response))
	})
	return e
}

func (c *connection) close() {
	if c.conn != nil {
		c.run.driver.Spawn(0, "close", func(*task.Task, *env.World) { c.conn.Close() })
	}
}

// insist retries a request until all its error codes are NONE or tolerated.
func (r *orderRun) insist(to func() *server.Node, request func() kmsg.Request,
	tolerated ...kafka.ErrorCode) kmsg.Response {
	deadline := r.world.Now().Plus(retryTimeout)
	for backoff := time.Millisecond; ; backoff = min(2*backoff, 200*time.Millisecond) {
		conn := r.connect(to())
		e := conn.send(request())
		r.await("a response", e.done)
		conn.close()
		if hasOnly(e.response, tolerated) {
			return e.response
		}
		if r.world.Now() > deadline {
			r.c.Fatalf("%T keeps failing with %v", e.request, codesOf(e.response))
		}
		r.runFor(backoff)
	}
}
