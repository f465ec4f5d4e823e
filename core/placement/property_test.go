package placement

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// drawCluster draws the dimensions of a cluster, and derives the details from a seed.
func drawCluster(t *rapid.T, brokersMin, brokersMax int, limited bool) (Cluster, Options) {
	brokers := rapid.IntRange(brokersMin, brokersMax).Draw(t, "brokers")
	partitions := rapid.IntRange(brokersMin-1, 8*brokersMax).Draw(t, "partitions")
	racks := rapid.IntRange(0, 5).Draw(t, "racks")
	topics := rapid.IntRange(1, partitions+1).Draw(t, "topics")
	// One broker may be missing from the cluster, and several may be empty.
	used := brokers + 1 - rapid.IntRange(0, brokers).Draw(t, "unused")
	unit := rapid.SampledFrom([]int64{1, 1 << 20, 1 << 40, 0}).Draw(t, "unit")
	oddPercent := rapid.SampledFrom([]int{0, 5, 20}).Draw(t, "oddPercent")
	random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	odd := func() bool { return random.IntN(100) < oddPercent }
	var c Cluster
	for i := range brokers {
		b := Broker{ID: kafka.BrokerID(i + 1)}
		if racks > 0 && !odd() {
			b.Rack = fmt.Sprint(random.IntN(racks))
		}
		if odd() {
			b.Role = Role(1 + random.IntN(2))
		}
		c.Brokers = append(c.Brokers, b)
	}
	for range partitions {
		p := Partition{Topic: fmt.Sprint(random.IntN(topics))}
		p.Bytes = unit * random.Int64N(1<<random.IntN(11))
		for _, i := range random.Perm(used)[:1+random.IntN(min(used, 4))] {
			p.Replicas = append(p.Replicas, kafka.BrokerID(i+1))
		}
		if odd() {
			p.Freedom = Freedom(1 + random.IntN(2))
		}
		if odd() {
			p.Lost = ids{p.Replicas[random.IntN(len(p.Replicas))]}
		}
		if odd() {
			p.Avoid = ids{kafka.BrokerID(1 + random.IntN(brokers))}
		}
		c.Partitions = append(c.Partitions, p)
	}
	o := Options{Scope: Scope(min(random.IntN(7), 3)), HighPercent: 85, LowPercent: 75}
	if odd() {
		o.ReplicasMin = random.IntN(5)
		o.NegligibleBytes = unit * random.Int64N(100)
	}
	if limited {
		o.LocalMoves = random.IntN(2) == 0
		addLimits(c, random, odd, unit)
	}
	return c, o
}

func addLimits(c Cluster, random *rand.Rand, odd func() bool, unit int64) {
	for i := range c.Brokers {
		c.Brokers[i].Dirs = make([]Dir, random.IntN(4))
		if odd() {
			c.Brokers[i].ReplicasMax = random.IntN(20)
		}
	}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		for _, id := range p.Replicas {
			dir := NoDir
			if count := len(brokerOf(c, id).Dirs); count > 0 && !odd() {
				dir = random.IntN(count)
			}
			p.Dirs = append(p.Dirs, dir)
		}
		charge(c, *p, 1)
	}
	for _, b := range c.Brokers {
		for i := range b.Dirs {
			dir := &b.Dirs[i]
			if odd() {
				dir.DepartingBytes = unit * random.Int64N(100)
				dir.UsedBytes += dir.DepartingBytes + unit*random.Int64N(1000)
			}
			dir.TotalBytes = dir.UsedBytes + unit*random.Int64N(32<<random.IntN(8))
			dir.Closed = odd()
			dir.Relieving = odd()
		}
	}
}

func checkGuarantees(t *rapid.T, brokersMin, brokersMax int) {
	limited := rapid.Bool().Draw(t, "limited")
	c, o := drawCluster(t, brokersMin, brokersMax, limited)
	input := clone(c)
	r := Plan(c, o)
	if !reflect.DeepEqual(c, input) {
		t.Fatalf("Plan modified its input")
	}
	if !reflect.DeepEqual(r, Plan(c, o)) {
		t.Fatalf("Plan is not deterministic")
	}
	c = checkPlan(t, c, o, r)
	// Only freed capacity can lead to further plans.
	for round := 0; len(r.Moves) > 0; round++ {
		r = Plan(c, o)
		if len(r.Moves) > 0 && (!limited || round > 30) {
			t.Fatalf("plan %d is not empty: %v", round+2, r.Moves)
		}
		c = checkPlan(t, c, o, r)
	}
}

func TestGuarantees(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkGuarantees(t, 1, 9) })
}

func TestGuaranteesWithHundredsOfBrokers(t *testing.T) {
	suite.QuickChecks(t, 1)
	rapid.Check(t, func(t *rapid.T) { checkGuarantees(t, 100, 300) })
}

// The healer starts a few moves of a plan, and then plans again.
func TestPartialPlansConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c, o := drawCluster(t, 1, 9, rapid.Bool().Draw(t, "limited"))
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "subsets"), 0))
		for round := 0; ; round++ {
			moves := Plan(c, o).Moves
			if len(moves) == 0 {
				return
			}
			if round > 10+3*len(c.Partitions) {
				t.Fatalf("plan %d is not empty: %v", round, moves)
			}
			random.Shuffle(len(moves), reflect.Swapper(moves))
			c = applied(c, moves[:1+random.IntN(min(len(moves), 8))])
		}
	})
}
