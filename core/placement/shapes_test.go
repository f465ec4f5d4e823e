package placement

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// sizes is a distribution of partition sizes.
type sizes struct {
	name string
	// Sizes are log-normal, with these deviations between topics and within one.
	betweenTopics, withinTopic float64
	medianBytes                float64
}

func equalSizes() sizes   { return sizes{"equal", 0, 0, 1 << 30} }
func similarSizes() sizes { return sizes{"similar", 1, 0.2, 1 << 30} }
func skewedSizes() sizes  { return sizes{"skewed", 1, 1, 1 << 30} }

// shape describes a cluster whose topics are evenly spread over its brokers.
type shape struct {
	brokers, racks             int
	topics, partitions, factor int
	sizes                      sizes
}

func (s shape) build(seed int) Cluster {
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	c := s.grown(Cluster{}, s.brokers)
	next := 0
	for topic := range s.topics {
		name := fmt.Sprint("topic-", topic)
		median := s.sizes.medianBytes * math.Exp(s.sizes.betweenTopics*random.NormFloat64())
		for number := range s.partitions {
			p := Partition{Topic: name, Number: int32(number)}
			p.Bytes = int64(median * math.Exp(s.sizes.withinTopic*random.NormFloat64()))
			for range s.factor {
				p.Replicas = append(p.Replicas, kafka.BrokerID(next%s.brokers+1))
				next++
			}
			c.Partitions = append(c.Partitions, p)
		}
	}
	return c
}

// grown adds empty brokers up to the given number.
func (s shape) grown(c Cluster, brokers int) Cluster {
	for i := len(c.Brokers); i < brokers; i++ {
		b := Broker{ID: kafka.BrokerID(i + 1)}
		if s.racks > 0 {
			b.Rack = fmt.Sprint(i % s.racks)
		}
		c.Brokers = append(c.Brokers, b)
	}
	return c
}

func balancing() Options { return Options{Scope: Balance, HighPercent: 85, LowPercent: 75} }

func balanced(c Cluster) Cluster { return applied(c, Plan(c, balancing()).Moves) }

// event builds a cluster to which something has happened.
type event struct {
	name  string
	build func(shape) Cluster
}

func events() []event {
	growth := func(percent int) func(shape) Cluster {
		return func(s shape) Cluster {
			brokers := s.brokers
			s.brokers = brokers * percent / 100
			return s.grown(s.build(1), brokers)
		}
	}
	change := func(edit func(i int, b *Broker, bytes int64)) func(shape) Cluster {
		return func(s shape) Cluster {
			c := s.build(1)
			for i, bytes := range openBytes(c) {
				edit(i, &c.Brokers[i], bytes)
			}
			return c
		}
	}
	unequalRacks := change(func(i int, b *Broker, _ int64) { b.Rack = fmt.Sprint(min(i%5, 2)) })
	return []event{
		{"healthy", func(s shape) Cluster { return balanced(s.build(1)) }},
		{"healthy-unequal-racks", func(s shape) Cluster { return balanced(unequalRacks(s)) }},
		{"growth", growth(90)},
		{"doubling", growth(50)},
		{"loss", change(func(i int, b *Broker, _ int64) { b.Role = Role(2 * oneIf(i == 7)) })},
		{"rack-loss", change(func(i int, b *Broker, _ int64) { b.Role = Role(2 * oneIf(i%4 == 0)) })},
		{"relabelling", change(func(i int, b *Broker, _ int64) { b.Rack = fmt.Sprint(i / 8 % 3) })},
		{"unequal-racks", unequalRacks},
		{"full-disks", change(func(i int, b *Broker, bytes int64) {
			b.Dirs = []Dir{{UsedBytes: bytes, TotalBytes: bytes / int64(95-i%5*12) * 100}}
		})},
	}
}

// eachShape visits every combination of an event, a number of topics and a distribution of sizes.
func eachShape(brokers, partitions int, visit func(name string, build func() Cluster)) {
	all := []sizes{{name: "empty"}, equalSizes(), skewedSizes(), {"extreme", 3, 2, 1 << 20}}
	for _, e := range events() {
		for _, each := range []int{partitions / 4, 100, 5, 1} {
			for _, z := range all {
				s := shape{brokers, 4, partitions / each, each, 3, z}
				name := fmt.Sprintf("%s/%dx%d/%s", e.name, s.topics, each, z.name)
				visit(name, func() Cluster { return e.build(s) })
			}
		}
	}
}

func TestShapes(t *testing.T) {
	var names []string
	builders := map[string]func() Cluster{}
	eachShape(20, suite.Size(200, 4000), func(name string, build func() Cluster) {
		names = append(names, name)
		builders[name] = build
	})
	for _, name := range suite.Sample(names, 29) {
		t.Run(name, func(t *testing.T) {
			c := builders[name]()
			after := checkPlan(t, c, balancing(), Plan(c, balancing()))
			limited := slices.ContainsFunc(c.Brokers, func(b Broker) bool { return b.Dirs != nil })
			if moves := Plan(after, balancing()).Moves; len(moves) > 0 && !limited {
				t.Errorf("a second plan has %d moves", len(moves))
			}
		})
	}
}

// BenchmarkPlan plans for 200 brokers and 200,000 partitions. On two AMD EPYC cores, a healthy
// cluster takes about 0.5 s. The slowest shapes take 2.7 s after the loss of a broker, and 3.7 s
// after doubling the brokers or relabelling all racks.
func BenchmarkPlan(b *testing.B) {
	eachShape(200, 200_000, func(name string, build func() Cluster) {
		b.Run(name, func(b *testing.B) {
			c := build()
			moves := 0
			for b.Loop() {
				moves = len(Plan(c, balancing()).Moves)
			}
			b.ReportMetric(float64(moves), "moves")
		})
	})
}
