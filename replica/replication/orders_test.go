package replication

import (
	"strconv"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

// scenario is a situation of a leader with two followers. The setup runs without choices. The steps
// are "wait", "lag" and those of modelBroker.command.
type scenario struct{ name, minISR, setup, script string }

var scenarios = []scenario{
	{"replication", "2", "", "produce 1, produce 1"},
	{"lagging follower", "2", "stall 3, produce 1", "lag, heal 3"},
	{"flapping follower", "1", "fence 3, heal 3", "wait, fence 3, wait, heal 3"},
	{"hand-over", "2", "stall 3, produce 1", "hand-over 1"},
	{"new disk", "1", "produce 1, fence 3, heal 3", "wait, stall 3, wipe 3"},
	{"new disk before a commit", "1", "stall 2", "produce 1, stall 3, wipe 3"},
	{"deposed leader", "2", "produce 1, outdate 1, fence 1, produce 1", "produce 2, heal 1"},
	{"eligible leader", "2", "fence 2, produce 1, stall 3, produce 1, lag", "restart 1"},
	{"reassignment", "2", "produce 1", "remove 3, add 3"},
}

// Without faults, the invariants hold in every order of deliveries, flushes and metadata updates.
//
//soak:exhaustive
func TestEveryMessageOrder(t *testing.T) {
	bounds := enumerate.Bounds{Depth: suite.Size(4, 0)}
	enumerate.RunEach(t, scenarios, enumerate.EveryOrder, bounds)
}

// The invariants hold for every single fault or reordering.
//
//soak:exhaustive
func TestEveryFault(t *testing.T) {
	bounds := enumerate.Bounds{Deviations: 1}
	enumerate.RunEach(t, suite.Sample(scenarios, 2), enumerate.DefaultOrder, bounds)
}

// The invariants hold for every pair of them near the start of a script.
//
//soak:exhaustive
func TestEveryPairOfFaults(t *testing.T) {
	suite.LongOnly(t)
	bounds := enumerate.Bounds{Deviations: 2, Depth: 10}
	enumerate.RunEach(t, scenarios, enumerate.DefaultOrder, bounds)
}

// The invariants hold for more faults, in random orders.
//
//soak:random
func TestRandomMessageOrders(t *testing.T) {
	suite.QuickChecks(t, 10)
	enumerate.RandomEach(t, scenarios, enumerate.Bounds{Deviations: 16, Depth: 60})
}

func (s scenario) Name() string { return s.name }

func (s scenario) Play(c *enumerate.Case, order enumerate.Order) {
	w := newModel(c, order, s.minISR)
	w.prepare(s.setup)
	if c.Play(w, enumerate.Script(s.script, w.command), order) {
		w.checkLiveness()
	}
}

// prepare runs a script without choices.
func (w *model) prepare(script string) {
	w.settle()
	for _, step := range enumerate.Script(script, w.command) {
		step.Do()
		w.settle()
	}
}

func (w *model) command(step string) {
	verb, argument, _ := strings.Cut(step, " ")
	switch verb {
	case "wait":
		w.wait(joinBackoffMax)
	case "lag":
		w.wait(2 * modelLag)
	default:
		w.broker(kafka.BrokerID(suite.Must(strconv.Atoi(argument)))).command(verb)
	}
}
