package steptest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
	"odradek/sim/network"
	"odradek/sim/server"
)

// shardScenario is a set of concurrent clients of a broker with two shards. Each shard has one
// partition of the topic, and every request is for both.
type shardScenario struct {
	name string
	// clients holds each client's steps; see shardClient.act. A step waits for the response to the
	// previous one, unless it starts with "+".
	clients []string
	// tolerated are the errors that the requests of the first client may get.
	tolerated []kafka.ErrorCode
	// flushes makes the completion of appends a choice too.
	flushes bool
	setup   func(*orderRun)
}

var shardScenarios = []shardScenario{
	{name: "long poll", clients: []string{"poll", "produce"}, flushes: true},
	{name: "pipelining", clients: []string{"produce +produce +fetch"}, flushes: true},
	{name: "closed connections", clients: []string{"poll +close", "produce +close"}},
	{name: "recreated topic", clients: []string{"produce fetch", "delete create produce"},
		tolerated: []kafka.ErrorCode{kafka.ErrUnknownTopicOrPartition, kafka.ErrNotLeaderOrFollower}},
	{name: "verification and markers", clients: []string{"verified-produce", "abort"},
		tolerated: []kafka.ErrorCode{kafka.ErrInvalidTxnState, kafka.ErrTransactionAbortable,
			kafka.ErrConcurrentTransactions, kafka.ErrNotEnoughReplicas},
		flushes: true, setup: func(r *orderRun) { r.beginTransaction(2) }},
	{name: "fenced producer", clients: []string{"adding-produce", "init"},
		tolerated: []kafka.ErrorCode{kafka.ErrInvalidProducerEpoch},
		flushes:   true, setup: func(r *orderRun) { r.beginTransaction(0) }},
}

// Clients get correct and prompt responses in every order of their requests, the mailbox messages
// and the flushes.
//
//soak:exhaustive
func TestShardOrders(t *testing.T) {
	for _, s := range shardScenarios {
		t.Run(s.name, func(t *testing.T) {
			enumerate.Run(t, enumerate.Bounds{Deviations: suite.Size(1, 3)}, s.play)
		})
	}
}

// The same holds for orders with more deviations.
//
//soak:random
func TestRandomShardOrders(t *testing.T) {
	suite.QuickChecks(t, 3)
	for _, s := range shardScenarios {
		t.Run(s.name, func(t *testing.T) {
			enumerate.Random(t, enumerate.Bounds{Deviations: 16, Depth: 30}, s.play)
		})
	}
}

// eventSource is a source of events that keep their order: a client, a shard's mail or the disk.
type eventSource interface {
	// next describes the next event, or returns "" if none is due.
	next() string
	act()
}

func (s shardScenario) play(c *enumerate.Case) {
	r := newOrderRun(c)
	r.world.Network().Direct(steadyNetwork{})
	mail := []*outbox{{}, {}}
	acceptedOn := 0
	n := r.addNode(server.Config{ID: 1, Shards: 2, Boots: func(w *env.World) {
		box := mail[w.Shards.Self()]
		box.Shards = w.Shards
		w.Shards = box
		w.Network = acceptor{w.Network, func(conn env.Conn) env.Conn {
			acceptedOn = box.Self()
			return conn
		}}
	}})
	r.await("startup", n.Serves)
	r.insist(r.firstNode, func() kmsg.Request { return createTopic(topicName, 2, 1) })
	if s.setup != nil {
		s.setup(r)
	}
	actors := []eventSource{mail[0], mail[1]}
	var clients []*shardClient
	first := c.Any("the first client connects to shard 0", "the first client connects to shard 1")
	for i, steps := range s.clients {
		conn := r.connect(n)
		for acceptedOn != (first+i)%2 {
			conn.close()
			conn = r.connect(n)
		}
		clients = append(clients, &shardClient{conn: conn, steps: strings.Fields(steps)})
		actors = append(actors, clients[i])
	}
	clients[0].tolerated = s.tolerated
	if s.flushes {
		n.Disk().Stall()
		actors = slices.Insert(actors, len(mail), eventSource(stalledDisk{n}))
	}
	mail[0].holds, mail[1].holds = true, true
	r.interleave(actors)
	mail[0].holds, mail[1].holds = false, false
	n.Disk().Resume()

	for _, client := range clients {
		client.check()
		client.conn.close()
	}
	if slices.Contains(s.clients, "init") {
		r.insist(r.coordinator, initProducer) // the client's retry after CONCURRENT_TRANSACTIONS
	}
	r.checkHistory(r.firstNode, 2)
	r.await("the release of all connections and frames",
		func() bool { return n.Connections() == 0 && n.Buffered() == 0 })
}

// interleave performs the actors' events until none is due for a while. The first actor with an
// event is the default. A deviation moves the actors that it skips to the end of the list, so one
// deviation can let a whole request overtake a message.
func (r *orderRun) interleave(actors []eventSource) {
	const reaction, retries = 5 * time.Millisecond, 200 * time.Millisecond
	isDue := func(a eventSource) bool { return a.next() != "" }
	anyDue := func() bool { return slices.ContainsFunc(actors, isDue) }
	for steps := 0; r.runUntil(retries, anyDue); steps++ {
		if steps == 1000 {
			r.c.Fatal("the shards never become idle")
		}
		due := slices.DeleteFunc(slices.Clone(actors), func(a eventSource) bool { return !isDue(a) })
		chosen := r.c.Pick(len(due), 1, func(i int) string { return due[i].next() })
		due[chosen].act()
		r.runFor(reaction)
		skipped := due[:chosen]
		if disk, ok := due[chosen].(stalledDisk); ok && isDue(disk) {
			skipped = due[:chosen+1] // the flush may be waiting for a message
		}
		actors = slices.DeleteFunc(actors, func(a eventSource) bool {
			return slices.Contains(skipped, a)
		})
		actors = append(actors, skipped...)
	}
}

// outbox is a shard's env.Shards, which can hold the messages to the other shard.
type outbox struct {
	env.Shards
	holds bool
	held  []any
}

func (o *outbox) Send(to int, message any) {
	if o.holds && to != o.Self() {
		o.held = append(o.held, message)
		return
	}
	o.Shards.Send(to, message)
}

func (o *outbox) next() string {
	if len(o.held) == 0 {
		return ""
	}
	return fmt.Sprintf("shard %d receives %T", 1-o.Self(), o.held[0])
}

func (o *outbox) act() {
	o.Shards.Send(1-o.Self(), o.held[0])
	o.held = o.held[1:]
}

// stalledDisk completes the writes in flight when it acts.
type stalledDisk struct{ node *server.Node }

func (d stalledDisk) next() string {
	for _, shard := range d.node.Shards() {
		for _, r := range shard.Replicas() {
			if r.Log.FlushedEndOffset() < r.Log.LogEndOffset() {
				return "the disk completes its writes"
			}
		}
	}
	return ""
}

func (d stalledDisk) act() {
	d.node.Disk().Resume()
	d.node.Disk().Stall()
}

type shardClient struct {
	conn      *connection
	steps     []string
	tolerated []kafka.ErrorCode
	sent      []*exchange
	closed    bool
}

func (c *shardClient) next() string {
	waits := len(c.sent) > 0 && !c.sent[len(c.sent)-1].done()
	if len(c.steps) == 0 || (waits && c.steps[0][0] != '+') {
		return ""
	}
	return "client: " + c.steps[0]
}

func (c *shardClient) act() {
	r := c.conn.run
	step := strings.TrimPrefix(c.steps[0], "+")
	c.steps = c.steps[1:]
	var request kmsg.Request
	switch step {
	case "close":
		c.closed = true
		c.conn.close()
		return
	case "produce":
		request = r.produce(2, plain)
	case "verified-produce":
		request = r.produce(2, explicitAdds)
	case "adding-produce":
		request = r.produce(2, implicitAdds)
	case "fetch":
		request = fetch(2, 0)
	case "poll":
		request = fetch(2, 100) // more than one batch, so it needs both partitions
	case "delete":
		request = &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{topicName},
			TimeoutMillis: timeoutMillis}
	case "create":
		request = createTopic(topicName, 2, 1)
	case "abort":
		request = r.abort()
	case "init":
		request = initProducer()
		c.tolerated = []kafka.ErrorCode{kafka.ErrConcurrentTransactions}
	default:
		panic("unknown step " + step)
	}
	c.sent = append(c.sent, c.conn.send(request))
}

func (c *shardClient) check() {
	for _, e := range c.sent {
		abandoned := c.closed && e.response == nil
		if !abandoned && !hasOnly(e.response, c.tolerated) {
			c.conn.run.c.Fatalf("%T has the outcome %v", e.request, codesOf(e.response))
		}
	}
}

// acceptor is a shard's env.Network, which reports and may wrap each accepted connection.
type acceptor struct {
	env.Network
	accepted func(env.Conn) env.Conn
}

func (a acceptor) Listen(
	at env.Address, o env.Options, handler env.ConnHandler,
) (env.Listener, error) {
	return a.Network.Listen(at, o, acceptingHandler{handler, a.accepted})
}

type acceptingHandler struct {
	env.ConnHandler
	accepted func(env.Conn) env.Conn
}

func (d acceptingHandler) Opened(c env.Conn) { d.ConnHandler.Opened(d.accepted(c)) }

// steadyNetwork is a network.Director that delivers every frame after a constant delay.
type steadyNetwork struct{}

func (steadyNetwork) Latency(int, int) time.Duration { return 100 * time.Microsecond }
func (steadyNetwork) Sent(*network.Frame)            {}
func (steadyNetwork) Admit(*network.Frame) bool      { return true }
