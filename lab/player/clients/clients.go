package clients

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/lab/player/clients/ledger"
	"odradek/lab/player/observe"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
	"odradek/replica"
	"odradek/sim"
)

// Measures are the figures of a run.
type Measures = ledger.Measures

// AddMachine adds a client's machine to the stage.
type AddMachine func(name, rack string, boot sim.Boot) *sim.Node

// Clients are the clients of one run.
type Clients struct {
	stage      *stage.Stage
	addMachine AddMachine
	shared     *sharedState
	ledger     *ledger.Ledger
	brokers    []*stage.Machine
	// all has the declared clients, in order.
	all   []*namedClient
	admin *namedClient
	// generated is the last value that count= or a load has generated.
	generated int
	// final and scans are set by Finish.
	final *Measures
	scans map[ledger.Partition]finalScan
}

// New prepares the clients of a stage that has its nodes.
func New(s *stage.Stage, addMachine AddMachine) *Clients {
	c := &Clients{stage: s, addMachine: addMachine, scans: map[ledger.Partition]finalScan{}}
	c.ledger = ledger.New(ledger.Cluster{Now: s.Now, Log: c.auditedLog, Follows: c.leaderFollows})
	c.shared = &sharedState{
		Ledger:  c.ledger,
		Topics:  map[string]int32{},
		Story:   func(who, text string) { s.Narrate(stage.KindClient, who, text) },
		History: s.Record,
	}
	for _, m := range s.Nodes() {
		if m.Broker {
			c.brokers = append(c.brokers, m)
			c.shared.Brokers = append(c.shared.Brokers, m.Server.Address())
		}
	}
	c.admin = &namedClient{}
	c.launch(c.admin, "", func() {}, processOptions{
		Name:           stage.Admin,
		RequestTimeout: 2 * adminRequestTimeout,
		Bootstrap:      1,
		Backoff:        100 * time.Millisecond,
	})
	return c
}

// The statements whose first argument is a running client.
var clientSteps = map[string]func(*Clients, *namedClient, *scenario.Statement) error{
	"produce":      (*Clients).produce,
	"send":         (*Clients).produce,
	"load":         (*Clients).load,
	"begin":        (*Clients).begin,
	"commit":       (*Clients).commit,
	"abort":        (*Clients).endTransaction,
	"send-offsets": (*Clients).sendOffsets,
	"init":         (*Clients).initProducer,
	"poll":         (*Clients).poll,
	"process":      (*Clients).processHeld,
	"consume":      (*Clients).consume,
	"seek":         (*Clients).seek,
	"end-offset":   (*Clients).readEndOffset,
	"flush":        (*Clients).flush,
	"close":        (*Clients).close,
}

var otherSteps = map[string]func(*Clients, *scenario.Statement) error{
	"producer":       (*Clients).addProducer,
	"consumer":       (*Clients).addConsumer,
	"topic":          (*Clients).createTopic,
	"alter":          (*Clients).alter,
	"elect":          (*Clients).elect,
	"reassign":       (*Clients).reassign,
	"delete-records": (*Clients).deleteRecords,
	"compact":        (*Clients).compact,
}

// Do runs a statement. An error means that the step is impossible, or comes from Stage.Await.
func (c *Clients) Do(s *scenario.Statement) error {
	if step := otherSteps[s.Name]; step != nil {
		return step(c, s)
	}
	step := clientSteps[s.Name]
	if step == nil {
		return fmt.Errorf("%s is not a statement of clients", s.Name)
	}
	cl := c.subject(s)
	if err := cl.checkUp(); err != nil {
		return err
	}
	// Records can be queued at any time. Any other call follows the client's previous one.
	if s.Name != "send" && s.Name != "load" {
		if err := c.awaitIdle(cl); err != nil {
			return err
		}
	}
	if err := cl.checkUp(); err != nil {
		return err
	}
	return step(c, cl, s)
}

// Mark returns the producer of a stored record, and whether the record has been acknowledged.
func (c *Clients) Mark(stored observe.Stored) observe.Origin {
	r := c.ledger.Identify(stored.Headers)
	if r == nil {
		return observe.Origin{}
	}
	return observe.Origin{
		Producer:     r.Source.Client,
		Acknowledged: r.Outcome == ledger.Acknowledged,
		Offset:       kafka.Offset(r.Offset),
		Broker:       kafka.BrokerID(r.Broker),
	}
}

// Measures returns the figures so far or, after Finish, the final ones.
func (c *Clients) Measures() Measures {
	if c.final != nil {
		return *c.final
	}
	return c.ledger.Measure()
}

// launch gives a client a machine, and starts it. boot runs in each new process.
func (c *Clients) launch(cl *namedClient, rack string, boot func(), options processOptions) {
	cl.name = options.Name
	cl.node = c.addMachine(cl.name, rack, func(w *env.World) {
		cl.process = newProcess(c.shared, options, w)
		cl.processes++
		cl.closed = false
		cl.lastError = nil
		boot()
	})
	cl.node.OnEnd = cl.noteEnd
	cl.node.Start()
}

// subject returns the client that is a statement's first argument.
func (c *Clients) subject(s *scenario.Statement) *namedClient {
	return c.find(s.Get(s.Form.Args[0].Name))
}

// find takes a name that the parser has validated.
func (c *Clients) find(name string) *namedClient {
	for _, cl := range c.all {
		if cl.name == name {
			return cl
		}
	}
	return c.admin
}

// settle runs until done, but at most for limit. Reaching the limit is not an error.
func (c *Clients) settle(limit time.Duration, done func() bool) error {
	_, err := c.stage.Await(limit, done)
	return err
}

// leaderLog inspects a partition's leader, without any effect on the run.
func (c *Clients) leaderLog(p ledger.Partition) ([]ledger.Entry, error) {
	if c.stage.Observer.Metadata().Topic(p.Topic) == nil {
		return nil, nil // every disk has been wiped
	}
	written, err := c.stage.Observer.LeaderLog(p.Topic, kafka.Partition(p.Index))
	entries := make([]ledger.Entry, len(written))
	for i, w := range written {
		entries[i] = ledger.Entry{
			Record:    c.ledger.Identify(w.Headers),
			Offset:    w.Offset,
			Epoch:     w.Epoch,
			Open:      w.Transaction == "open",
			Aborted:   w.Transaction == "aborted",
			Compacted: w.Compacted,
			Deleted:   w.Deleted,
		}
		if entries[i].Record == nil {
			return nil, fmt.Errorf("%s has a record at offset %d that no client sent", p, w.Offset)
		}
	}
	return entries, err
}

// leaderFollows reports whether a partition's leader is running, but does not lead yet.
func (c *Clients) leaderFollows(p ledger.Partition) bool {
	r, _ := c.elected(p)
	return r != nil && !r.Leads()
}

// leaderOf returns a partition's leader, or nil unless it is serving in the latest epoch.
func (c *Clients) leaderOf(p ledger.Partition) *replica.Replica {
	r, epoch := c.elected(p)
	if r == nil || !r.Leads() || r.Epoch() != epoch || !c.brokers[r.Leader()-1].Server.Serves() {
		return nil
	}
	return r
}

// elected returns the replica that the controller has chosen as leader, or nil unless it is open.
func (c *Clients) elected(p ledger.Partition) (*replica.Replica, kafka.LeaderEpoch) {
	index := kafka.Partition(p.Index)
	topic := c.stage.Observer.Metadata().Topic(p.Topic)
	if topic == nil || topic.Partition(index).Leader == kafka.NoBroker {
		return nil, 0
	}
	assigned := topic.Partition(index)
	return c.brokers[assigned.Leader-1].Server.Replica(p.Topic, index), assigned.LeaderEpoch
}

// partitionsOf expands the name of a topic or a partition.
func (c *Clients) partitionsOf(name string) (partitions []ledger.Partition) {
	if c.shared.Topics[name] == 0 {
		return []ledger.Partition{partitionNamed(name)}
	}
	for index := range c.shared.Topics[name] {
		partitions = append(partitions, ledger.Partition{Topic: name, Index: index})
	}
	return partitions
}

func partitionNamed(name string) ledger.Partition {
	topic, index, _ := scenario.SplitPartition(name)
	return ledger.Partition{Topic: topic, Index: index}
}
