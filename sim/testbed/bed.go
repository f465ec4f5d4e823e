package testbed

import (
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/cluster"
	"odradek/sim/fault"
	simgateway "odradek/sim/gateway"
	"odradek/sim/invariants"
	"odradek/sim/trace"
)

// The program under test should use these timeouts, because the lengths of pauses and outages are
// derived from them.
const (
	SessionTimeout     = 600 * time.Millisecond
	TransactionTimeout = 1500 * time.Millisecond
)

// RecoveryTimeout is the time limit for any operation once the faults have ended.
const RecoveryTimeout = time.Minute

// Config describes a run.
type Config struct {
	Seed    uint64
	Brokers int
	// Instances is the initial number of instances of the program. Scale-in and scale-out faults then
	// vary the number between 1 and Instances+1.
	Instances int
	// Main runs one process of the program. It should return nil once its gateway returns
	// gateway.ErrStopped. If Main returns an error, the run fails with RuleExit.
	Main func(*Process) error
	// Stretch, if set, multiplies the length of the fault phase and divides the rate of instance
	// faults. Use it for a program that commits often or recovers in many steps.
	Stretch int
	// FollowAll makes the auditor read every topic, identified by its ID; see Bed.Follow.
	FollowAll bool
	// Tiered gives the brokers a bucket, and tiers the topics that the test creates; see LoseCluster.
	Tiered bool
	// Settings are additional settings of the brokers.
	Settings []config.Entry
	// Log adds the logs of brokers and instances to the report's story. It changes nothing else.
	Log bool
}

// These rule names identify the failures that the testbed itself detects.
const (
	// Rule no-fatal-error: The program under test does not return an error.
	RuleExit = "no-fatal-error"
	// Rule cluster-serves: No request of the testbed itself fails permanently or hangs.
	RuleCluster = "cluster-serves"
	// Rule commit-outcome: The log agrees with the reported outcome of each commit.
	RuleOutcome = "commit-outcome"
)

// Bed is one run. Its methods are called from outside the simulation. Once the run has failed, the
// methods that would advance it return at once.
type Bed struct {
	World *sim.World
	// Operation, if its Run is set before Bed.Run, happens during the faults.
	Operation Operation
	// TombstoneRetention, if set, is the delete.retention.ms of the compacted topics that are created
	// from then on. They are compacted eagerly.
	TombstoneRetention time.Duration

	config    Config
	cluster   *cluster.Cluster
	tester    *sim.Node // runs the testbed's own clients
	instances []*instance
	faults    faults
	operator  chance.Stream
	audit     audit
	disaster  disaster
	input     []Input
	fed       func() bool // reports whether the released input is acknowledged
	backlog   bool        // the input is produced at once
	fedEnd    int         // the end of the acknowledged input
	commits   []*Commit   // all commit attempts, indexed by the number in their receipt record
	// lastCommit is when a process last saw a commit succeed.
	lastCommit kafka.Instant
	reached    map[string]int
}

// New starts the brokers and waits until they serve. There are no faults or instances until Run.
func New(c Config) *Bed {
	c.Stretch = max(c.Stretch, 1)
	kinds := fault.Everything()
	if c.Brokers == 1 {
		kinds = kinds.Without(fault.NetworkPartition, fault.NodeRollingRestart)
	}
	b := &Bed{config: c, reached: map[string]int{}, World: sim.New(sim.Config{Seed: c.Seed,
		Faults: kinds, Swarm: true, Nodes: c.Brokers, Log: c.Log})}
	b.faults = faults{Bed: b, random: chance.New(c.Seed, "instance faults")}
	b.operator = chance.New(c.Seed, "operator")
	b.World.Plan().Suspend(kinds)
	b.tester = b.World.AddClient("tester", func(*env.World) {})
	b.cluster = cluster.New(b.World, invariants.Config{})
	b.startBrokers()
	return b
}

// Input is a record for Run to produce.
type Input struct {
	To gateway.TopicPartition
	gateway.Record
}

// Run starts the instances, and produces the input in order and exactly once while it injects
// faults. It returns when the faults have ended and the input is acknowledged.
func (b *Bed) Run(input []Input) { b.run(input, false) }

// RunBacklog is like Run, but produces all input before the instances start.
func (b *Bed) RunBacklog(input []Input) { b.run(input, true) }

func (b *Bed) run(input []Input, backlog bool) {
	b.CreateTopics([]gateway.TopicSpec{{Name: receipts().Topic, Partitions: 1}})
	b.Follow(receipts())
	if b.Failed() {
		return
	}
	b.startAuditor()
	b.input = input
	b.backlog = backlog
	b.startFeed(len(input) - b.Operation.Held)
	if backlog {
		b.require("produce the backlog", b.fed)
		b.Wait(time.Second) // for the transaction markers
	}
	for i := range b.config.Instances + 1 {
		b.addInstance(i < b.config.Instances)
	}
	b.faults.inject()
	b.require("produce the input", b.fed)
}

func (b *Bed) startFeed(end int) {
	b.fed = b.Spawn("input", func(g gateway.Gateway) error { return b.feed(g, end) })
}

// feed produces the input before end, at a steady pace over the fault phase. Each transaction also
// commits the position in the input, so that a rerun of feed resumes there. An idempotent producer
// would not suffice, because brokers expire producer state by record timestamps, and test input
// often has old timestamps.
func (b *Bed) feed(g gateway.Gateway, end int) error {
	const id = "testbed.input"
	input := b.input
	p, err := g.NewProducer(gateway.ProducerConfig{TransactionalID: id, Timeout: TransactionTimeout})
	if err != nil {
		return err
	}
	defer p.Close()
	position, err := g.FetchOffsets(id, []gateway.TopicPartition{receipts()})
	if err != nil {
		return err
	}
	for next := max(int(position[0].Offset), b.fedEnd); next < end && err == nil; {
		due := min(end, 1+len(input)*b.faults.progress/b.faults.end())
		if b.backlog {
			due = end
		}
		if err = g.Sleep(tick); err != nil || due <= next {
			continue
		}
		for ; next < due; next++ {
			p.Send(input[next].To, input[next].Record)
		}
		position[0].Offset = int64(next)
		err = p.Commit(gateway.Generation{Group: id, ID: -1}, position).Err
	}
	if err == nil {
		b.fedEnd = end // the committed position does not survive LoseCluster
	}
	return err
}

// CreateTopics creates topics and waits for their leaders.
func (b *Bed) CreateTopics(topics []gateway.TopicSpec) {
	b.Do("create topics", func(g gateway.Gateway) error {
		err := g.CreateTopics(b.withRetention(b.tier(topics)))
		for i := 0; i < len(topics) && err == nil; i++ {
			_, err = g.ListOffsets(gateway.HighWatermark,
				[]gateway.TopicPartition{{Topic: topics[i].Name}})
		}
		return err
	})
}

// Do runs a client to completion, and reruns it after each retriable error. Any other error fails
// the run with RuleCluster.
func (b *Bed) Do(what string, client func(gateway.Gateway) error) {
	b.require(what, b.Spawn(what, client))
}

// Spawn is like Do, but runs the client in the background.
func (b *Bed) Spawn(what string, client func(gateway.Gateway) error) (done func() bool) {
	finished := false
	b.tester.Spawn(0, what, func(t *task.Task, w *env.World) {
		g := simgateway.New(t, b.Options(w, "tester"))
		err := client(g)
		for ; gateway.Retriable(err); err = client(g) {
			t.Sleep(tick)
		}
		if err != nil {
			b.fail(RuleCluster, "tester", "%s: %v", what, err)
		}
		finished = true
	})
	return func() bool { return finished }
}

// Options returns the gateway options for a client of the cluster.
func (b *Bed) Options(w *env.World, name string) simgateway.Options {
	return simgateway.Options{World: w, ClientID: name, Bootstrap: b.cluster.Bootstrap(),
		Violation: func(text string) { b.World.Fail(name, text) }}
}

// Await advances the run until done returns true. It returns false if the run fails or
// RecoveryTimeout passes first.
func (b *Bed) Await(done func() bool) bool {
	healAt := b.World.Now().Plus(healInterval)
	for deadline := b.World.Now().Plus(RecoveryTimeout); !b.Failed() && !done(); {
		if b.faults.active && b.World.Now() > healAt {
			b.endLastingFaults()
			healAt = healAt.Plus(healInterval)
		}
		if b.World.Now() > deadline {
			return false
		}
		if b.faults.active {
			b.faults.step()
		} else {
			b.World.RunFor(tick / 2)
		}
	}
	return !b.Failed()
}

// healInterval is how long a lasting fault may hold up one step of an Operation.
const healInterval = RecoveryTimeout / 4

// endLastingFaults ends the faults that would otherwise last as long as the fault phase.
func (b *Bed) endLastingFaults() {
	if b.config.Tiered {
		b.disaster.bucket.HealLink()
	}
	b.World.ResetSilentConnections()
	for _, n := range b.cluster.Nodes {
		n.Disk().HealExcept(".snapshot", ".txnindex") // a broker must do without these
	}
}

func (b *Bed) require(what string, done func() bool) {
	if !b.Await(done) {
		b.fail(RuleCluster, "tester", "%s: not finished after %v without faults", what,
			RecoveryTimeout)
	}
}

// Failed reports whether the run has failed.
func (b *Bed) Failed() bool { return b.World.Failure() != nil }

func (b *Bed) fail(rule, who, format string, args ...any) {
	b.World.FailWith(&sim.Failure{Rule: rule, Who: who, Reason: fmt.Sprintf(format, args...)})
}

// note counts an event and adds it to the run's event log.
func (b *Bed) note(who, event string) {
	b.reached[event]++
	b.World.Trace().Alarm(trace.Note{At: b.World.Now(), Who: who, Kind: event})
}

// Reach counts an event of the test in Report.Reached.
func (b *Bed) Reach(event string) { b.note("tester", event) }

// Report is the result of a run.
type Report struct {
	*sim.Report
	// Reached counts the faults that took effect and the outcomes of commits, by name.
	Reached map[string]int
}

// Close ends the run.
func (b *Bed) Close() Report {
	b.countOutcomes()
	r := Report{b.cluster.Close(), b.reached}
	for _, f := range r.Faults {
		if f.Fired > 0 {
			r.Reached[f.Kind.String()] = int(f.Fired)
		}
	}
	return r
}
