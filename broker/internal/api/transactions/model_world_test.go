package transactions

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/broker/internal/coordination"
	"odradek/core/coordinator"
	"odradek/core/coordinator/shadowlog"
	"odradek/core/coordinator/txn"
	"odradek/core/coordinator/txn/record"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/dev/testkit/swarm"
	"odradek/replica/partitions"
	"pgregory.net/rapid"
)

const (
	topicName    = "orders"
	timeoutMaxMs = 2000
	expirationMs = 10_000
)

// Producers of both protocols, a coordinator and two partitions exchange messages in any order.
// Every response must be the model's, also after a reload, and every transaction atomic.
//
//soak:random
func TestTransactionsFollowTheModel(t *testing.T) {
	suite.QuickChecks(t, 40)
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t)
		defer w.loop.Close()
		actions := []swarm.Action{
			{Weight: 30, Do: w.deliver},
			{Weight: 20, Do: w.handle},
			{Weight: 10, Do: w.advanceCompletions},
			{Weight: 10, Do: w.produce},
			{Weight: 5, Do: w.sendEnd},
			{Weight: 4, Do: w.drain},
			{Weight: 4, Do: w.holdBack, Optional: true},
			{Weight: 2, Do: w.release},
			{Weight: 2, Do: w.sendInit, Optional: true},
			{Weight: 3, Do: w.replaceCoordinator, Optional: true},
			{Weight: 2, Do: func() { w.pass(timeoutMaxMs / 4) }, Optional: true},
			{Weight: 1, Do: w.idle, Optional: true},
		}
		for range swarm.Steps(t, w.source, 8, actions) {
			w.check()
		}
		w.healed = true
		w.idle()
		w.advanceCompletions()
		w.drain()
		w.advanceCompletions()
		for _, p := range w.partitions {
			p.checkOutcomes()
		}
	})
}

type world struct {
	t      *rapid.T
	source *rand.PCG
	random *rand.Rand
	healed bool
	model
	// commits has the model's outcome of each decided transaction.
	commits map[transactionKey]bool

	machine        *txn.Coordinator
	statePartition *partitions.Hosted
	log            shadowlog.Log
	allocated      kafka.ProducerID
	completions    []*completion

	loop       *task.Loop
	handler    *Handler
	partitions [partitionCount]*partition
	// clients has every identity that a producer of each ID has received, the newest last.
	clients  [2][]client
	requests []request
	// messages are all others in flight, and held those that are delayed for long.
	messages, held []func()
}

type client struct {
	producer
	id    int
	bumps bool
}

func nameOf(id int) string { return string(rune('a' + id)) }

// newWorld returns a world whose first transactional ID exists, perhaps with few epochs left.
func newWorld(t *rapid.T) *world {
	w := &world{t: t, source: new(rand.PCG), loop: task.NewLoop(0),
		commits: map[transactionKey]bool{}}
	w.random = rand.New(w.source)
	w.model = model{now: 1_000_000, nextID: 1,
		level: rapid.SampledFrom([]int16{2, 1, 2, 0}).Draw(t, "transaction.version")}
	w.handler = &Handler{router: new(coordination.Router), Context: &shard.Context{
		World: &env.World{Loop: w.loop, Clock: w, Random: w, Trace: w}}}
	w.run(w.openPartitions)

	epochs := []kafka.ProducerEpoch{0, fencingEpoch - 1, fencingEpoch - 3}
	first := producer{Epoch: rapid.SampledFrom(epochs).Draw(t, "epoch")}
	w.ids[0] = modelID{exists: true, owner: first, bumpedBy: noProducer(), retired: -1,
		timeoutMs: timeoutMaxMs, changed: w.now}
	w.clients[0] = []client{{producer: first, bumps: w.level == 2}}
	w.log.Write(coordinator.Decision{Records: []coordinator.Record{&record.Transaction{ID: nameOf(0),
		Value: &record.Value{Epoch: first.Epoch, PreviousProducerID: -1, NextProducerID: -1,
			LastEpoch: -1, TimeoutMs: timeoutMaxMs, Updated: w.now}}}})
	w.replaceCoordinator()
	return w
}

func (w *world) Now() kafka.Instant                 { return w.loop.Now() }
func (w *world) Wall() kafka.Timestamp              { return w.now }
func (w *world) Uint64() uint64                     { return 1 }
func (w *world) Fork(string) env.Random             { return w }
func (w *world) Event(string, string, int64, int64) {}
func (w *world) Sometimes(string, bool)             {}

// fault returns true once in n calls.
func (w *world) fault(n int) bool { return !w.healed && w.random.IntN(n) == 0 }

func (w *world) equal(what string, got, want any) {
	if got != want {
		w.t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func (w *world) run(work func(*task.Task)) {
	w.loop.Spawn("step", work)
	w.settle()
}

func (w *world) settle() {
	for w.loop.Turn(w.loop.Now()) {
	}
}

func (w *world) check() {
	w.checkStates()
	for _, p := range w.partitions {
		p.checkOpen()
	}
}

// take removes a random message, or returns one without effect.
func (w *world) take(from *[]func()) func() {
	if len(*from) == 0 {
		return func() {}
	}
	i := w.random.IntN(len(*from))
	message := (*from)[i]
	*from = slices.Delete(*from, i, i+1)
	return message
}

func (w *world) deliver() {
	w.take(&w.messages)()
	w.settle()
}

func (w *world) holdBack() {
	if len(w.messages) > 0 {
		w.held = append(w.held, w.take(&w.messages))
	}
}

func (w *world) release() { w.messages = append(w.messages, w.take(&w.held)) }

func (w *world) drain() {
	for len(w.requests)+len(w.messages) > 0 {
		w.handle()
		w.deliver()
	}
}

// idle lets producers and transactional IDs expire. No message is in flight for that long.
func (w *world) idle() {
	w.messages = append(w.messages, w.held...)
	w.held = nil
	w.drain()
	w.pass(expirationMs)
	for _, p := range w.partitions {
		suite.Must(p.Log.RetentionStep(w.now, p.HighWatermark()))
	}
}

// pick returns a client: usually the newest of its ID, but also a zombie, or one that has taken its
// identity from DescribeTransactions.
func (w *world) pick() client {
	id := w.random.IntN(5) / 4
	all := w.clients[id]
	if len(all) == 0 {
		id = 0
		all = w.clients[0]
	}
	c := all[len(all)-1]
	switch {
	case w.fault(8):
		c = all[max(0, len(all)-2-w.random.IntN(2))]
	case w.fault(5) && w.ids[id].exists:
		c = client{producer: w.ids[id].owner, id: id, bumps: w.level == 2}
	}
	return c
}

// adopt returns the function with which a client receives its next identity.
func (w *world) adopt(c client) func(result) {
	return func(r result) {
		c.producer = r.Producer
		known := func(other client) bool { return other.producer == c.producer }
		if r.Producer != noProducer() && !slices.ContainsFunc(w.clients[c.id], known) {
			w.clients[c.id] = append(w.clients[c.id], c)
		}
	}
}

func (w *world) sendInit() {
	c := w.pick()
	if w.fault(2) {
		c = client{producer: noProducer(), id: w.random.IntN(2), bumps: w.level == 2 && !w.fault(3)}
	}
	timeoutMs := (1 + w.random.Int32N(5)) * timeoutMaxMs / 4
	w.requests = append(w.requests, request{
		text: fmt.Sprintf("init %v for %d ms", c, timeoutMs),
		body: &kmsg.InitProducerIDRequest{Version: 5, TransactionalID: new(nameOf(c.id)),
			TransactionTimeoutMillis: timeoutMs, ProducerID: int64(c.ID), ProducerEpoch: int16(c.Epoch)},
		predict: func(m *model) result { return m.initialize(&m.ids[c.id], c.producer, timeoutMs) },
		respond: w.adopt(c),
	})
}

func (w *world) sendAdd(c client, partition int, verifyOnly bool, respond func(result)) {
	item := verificationKey{nameOf(c.id), c.producer, !verifyOnly}.request([]record.Partition{
		{Topic: topicName, Partition: kafka.Partition(partition)}})
	w.requests = append(w.requests, request{
		text:    fmt.Sprintf("add %v to partition %d, verify only: %v", c, partition, verifyOnly),
		body:    &kmsg.AddPartitionsToTxnRequest{Version: 5, Transactions: []verificationItem{*item}},
		predict: func(m *model) result { return m.add(&m.ids[c.id], c.producer, partition, verifyOnly) },
		respond: respond,
	})
}

func (w *world) sendEnd() {
	c := w.pick()
	q := &kmsg.EndTxnRequest{Version: 4, TransactionalID: nameOf(c.id), ProducerID: int64(c.ID),
		ProducerEpoch: int16(c.Epoch), Commit: !w.fault(3)}
	end := (*model).end
	if c.bumps {
		q.Version = 5
		end = (*model).endAndBump
	}
	w.requests = append(w.requests, request{
		text:    fmt.Sprintf("end %v, commit: %v", c, q.Commit),
		body:    q,
		predict: func(m *model) result { return end(m, &m.ids[c.id], c.producer, q.Commit) },
		respond: w.adopt(c),
	})
}

func (w *world) produce() {
	c := w.pick()
	p := w.partitions[w.random.IntN(partitionCount)]
	send := func() { w.run(func(t *task.Task) { p.produce(t, c) }) }
	if c.bumps || w.fault(4) {
		w.messages = append(w.messages, send)
	} else {
		w.sendAdd(c, p.index, false, func(result) { send() })
	}
}
