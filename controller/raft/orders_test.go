package raft

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

// scenario is a situation of a quorum, by default of three voters. The setup runs without choices;
// see world.command for the steps.
type scenario struct {
	name              string
	voters, observers int
	setup, script     string
}

var scenarios = []scenario{
	{name: "first election", script: "timeout 1, wait"},
	{name: "replication", setup: "timeout 1", script: "append 1, append 1"},
	{name: "resignation", setup: "timeout 1", script: "resign 1, wait"},
	{name: "failover", setup: "timeout 1, isolate 3, append 1, isolate 1, timeout 2",
		script: "timeout 3, timeout 2, timeout 2, wait"},
	{name: "divergence", setup: "timeout 1, isolate 1, append 1, timeout 3, timeout 2",
		script: "heal, timeout 1, wait"},
	{name: "snapshot", setup: "timeout 1, isolate 3, append 1, snapshot 1, append 1",
		script: "heal, wait, append 1"},
	{name: "lost log", setup: "timeout 1, isolate 3", script: "append 1, lose 2, wait"},
	{name: "new voter", observers: 1, setup: "timeout 1", script: "toggle 4"},
	{name: "removed leader", setup: "timeout 1", script: "toggle 1"},
	{name: "static pair", voters: 2, setup: "timeout 1, append 1",
		script: "lose 1, timeout 2, wait"},
	{name: "grown pair", voters: 2, observers: 1, script: "lose 2, wait",
		setup: "timeout 2, delay-vote 2, toggle 3, toggle 3, isolate 3, append 1"},
}

// Without faults, the invariants hold in every order of deliveries, writes and timers.
//
//soak:exhaustive
func TestEveryMessageOrder(t *testing.T) {
	bounds := enumerate.Bounds{Depth: suite.Size(8, 24)}
	enumerate.RunEach(t, scenarios, enumerate.EveryOrder, bounds)
}

// The invariants hold for every single fault or reordering.
//
//soak:exhaustive
func TestEveryFault(t *testing.T) {
	bounds := enumerate.Bounds{Deviations: 1}
	enumerate.RunEach(t, scenarios, enumerate.DefaultOrder, bounds)
}

// The invariants hold for every pair of them near the start of a script.
//
//soak:exhaustive
func TestEveryPairOfFaults(t *testing.T) {
	suite.LongOnly(t)
	bounds := enumerate.Bounds{Deviations: 2, Depth: 6}
	enumerate.RunEach(t, scenarios, enumerate.DefaultOrder, bounds)
}

// The invariants hold for more faults, in random orders.
//
//soak:random
func TestRandomMessageOrders(t *testing.T) {
	enumerate.RandomEach(t, scenarios, enumerate.Bounds{Deviations: 16, Depth: 80})
}

func (s scenario) Name() string { return s.name }

func (s scenario) Play(c *enumerate.Case, order enumerate.Order) {
	w := newWorld(cmp.Or(s.voters, 3), s.observers, 1)
	w.quiet = !c.Tracing()
	w.fetchRecordsMax = 1
	w.prepare(s.setup)
	system := &quorumSystem{w, c, order}
	system.Check()
	if c.Play(system, enumerate.Script(s.script, w.command), order) {
		w.checkLiveness()
		system.Check()
	}
}

// prepare runs a script without choices.
func (w *world) prepare(script string) {
	const pause = 50 * time.Millisecond // outlasts two retries, and no timeout
	w.settle(time.Millisecond)
	for _, step := range enumerate.Script(script, w.command) {
		step.Do()
		w.settle(pause)
	}
}

func (w *world) command(step string) {
	verb, argument, _ := strings.Cut(step, " ")
	var m *machine
	if id, err := strconv.Atoi(argument); err == nil {
		m = w.machine(kafka.BrokerID(id))
	}
	switch verb {
	case "wait":
		w.now = w.now.Plus(testTiming.Retry)
	case "timeout":
		m.timeOut()
	case "append":
		m.propose("r" + strconv.Itoa(len(m.log.entries)))
	case "resign":
		m.step(Resign{})
	case "delay-vote":
		m.delayVote()
	case "snapshot":
		m.takeSnapshot()
	case "toggle":
		w.machine(1).toggleVoter(m)
	case "lose":
		if m.mayCorrupt() {
			m.corrupt(Loss{Log: m.log.Durable()})
		}
	case "isolate":
		isolated := func(id kafka.BrokerID) bool { return id == m.self.ID }
		w.partition(slices.DeleteFunc([]kafka.BrokerID{1, 2, 3, 4}, isolated))
	case "heal":
		clear(w.partitioned)
	default:
		panic("unknown step " + step)
	}
}

// delayVote makes the leader resign. Its successor's first Vote request times out, and is held.
func (m *machine) delayVote() {
	w := m.world
	m.step(Resign{})
	for {
		w.runOnce(kafka.Never)
		for _, p := range w.inFlight {
			if q, ok := p.request.(*Vote); ok && !q.Pre {
				w.abandon(p)
				return
			}
		}
	}
}

// quorumSystem implements enumerate.System.
type quorumSystem struct {
	*world
	c     *enumerate.Case
	order enumerate.Order
}

// Faults offers, in the default order, only the faults of the packet and the machine that are next.
// The other machines do not change meanwhile, so their faults can wait for their turn.
func (s *quorumSystem) Faults(faults *enumerate.Actions) {
	writer := slices.IndexFunc(s.machines, (*machine).isWriting)
	switch {
	case s.order == enumerate.DefaultOrder && writer >= 0:
		s.addFaults(faults, nil, s.machines[writer:writer+1])
	case s.order == enumerate.DefaultOrder && len(s.inFlight) > 0:
		s.addFaults(faults, s.inFlight[:1], []*machine{s.machine(s.inFlight[0].to)})
	default:
		s.world.Faults(faults)
	}
}

func (s *quorumSystem) Check() {
	s.checkState()
	for _, line := range s.trace {
		s.c.Log(line)
	}
	s.trace = nil
	if s.violation != "" {
		s.c.Fatalf("%s\n%s", s.violation, s.table())
	}
}

// hasher ignores constants, scratch space and the tags, which only number the requests.
var hasher = enumerate.NewHasher("machine.world", "machine.incoming", "machine.role",
	"world.inFlight", "world.pending", "world.tags", "world.trace", "packet.tag", "parkedFetch.tag",
	"Reply.Tag", "Node.effects", "Config.Log", "Config.Timing", "Config.State", "Voter.Directory")

func (s *quorumSystem) Fingerprint() uint64 {
	sum := hasher.Sum(s.world)
	for i, p := range s.inFlight {
		if s.order == enumerate.EveryOrder {
			i = 0 // the position in the queue does not matter
		}
		sum += hasher.Sum(i, p)
	}
	for _, p := range s.pending {
		sum += hasher.Sum(p)
	}
	return sum
}
