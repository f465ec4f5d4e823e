package placement

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// With LONG_TESTS=1 and -v, the tests in this file print how good the plans are. They compare the
// bytes moved with a lower bound that splits partitions and ignores spread, and small clusters with
// an exhaustive search. A typical plan moves less than 1.1 times that bound, and leaves every
// broker within 10% of the mean. BenchmarkPlan and BenchmarkPlacer measure the time.
//
// Each shape has 200 clusters with three replicas and log-normal sizes. The cells are the median,
// the 90th percentile and the maximum:
//
//	brokers             bytes moved / bound  largest deviation from the mean
//	3 to 4              1.02, 1.02, 1.02     8%, 9%, 37%
//	6 to 9, 3 racks     1.02, 1.02, 1.21     8%, 9%, 55%
//	24 to 32, 4 racks   1.03, 1.04, 1.09     8%, 8%, 85%
//	9 to 8              1.08, 1.26, 1.82     8%, 9%, 39%
//
// Of 1,600 clusters with up to 10 partitions, 1,286 can come within 10% of the mean, and the
// planner misses that in 12. In the worst shape, it moves 1.17 times the optimum at the 90th
// percentile and 1.42 times at most. Where 10% is out of reach, it moves up to 2.8 times the bytes
// that the same deviation requires.

type distribution []float64

func (d distribution) percentile(percent int) float64 {
	return slices.Sorted(slices.Values(d))[(len(d)-1)*percent/100]
}

func (d distribution) String() string {
	return fmt.Sprintf("p50 %.2f p90 %.2f p99 %.2f max %.2f",
		d.percentile(50), d.percentile(90), d.percentile(99), d.percentile(100))
}

// resizing is a balanced cluster that gains brokers, or loses its first.
type resizing struct {
	shape
	to int
}

func resizings() (all []resizing) {
	for _, z := range []sizes{similarSizes(), skewedSizes()} {
		all = append(all,
			resizing{shape{3, 0, 5, 12, 3, z}, 4},
			resizing{shape{6, 3, 8, 12, 3, z}, 9},
			resizing{shape{6, 0, 8, 12, 3, z}, 9},
			resizing{shape{6, 3, 200, 1, 3, z}, 9},
			resizing{shape{9, 0, 8, 12, 3, z}, 8},
			resizing{shape{24, 4, 20, 30, 3, z}, 32})
	}
	return all
}

func (r resizing) String() string {
	return fmt.Sprintf("%d to %d brokers, %d racks, %dx%d %s",
		r.brokers, r.to, r.racks, r.topics, r.partitions, r.sizes.name)
}

func (r resizing) build(seed int) Cluster {
	c := r.grown(balanced(r.shape.build(seed)), r.to)
	if r.to < r.brokers {
		c.Brokers[0].Role = Leaving
	}
	return c
}

// lowerBound returns the bytes that must move if partitions could be split, and spread ignored.
func lowerBound(before, after Cluster) float64 {
	mean := meanOf(openBytes(after))
	var in, out float64
	loads := loadsOf(before)
	for _, b := range before.Brokers {
		bytes := float64(loads[b.ID].Bytes)
		if b.Role == Leaving {
			out += bytes
			continue
		}
		in += max(0, 0.9*mean-bytes)
		out += max(0, bytes-1.1*mean)
	}
	return max(in, out)
}

func TestQualityOfResizing(t *testing.T) {
	suite.LongOnly(t)
	for _, r := range resizings() {
		var ratios, deviations distribution
		for seed := range 200 {
			c := r.build(seed)
			moves := Plan(c, balancing()).Moves
			after := applied(c, moves)
			ratios = append(ratios, float64(copiedBytes(c, moves))/lowerBound(c, after))
			deviations = append(deviations, 100*deviationOf(openBytes(after)))
		}
		t.Logf("%v: moved/bound %v; deviation in %% %v", r, ratios, deviations)
		if ratios.percentile(75) > 1.2 || deviations.percentile(75) > 10 {
			t.Errorf("%v misses the targets", r)
		}
	}
}

// execute starts four moves of each plan. It returns the bytes and the replicas that it copied, and
// how many of those it moved again.
func execute(c Cluster, reorder func([]Move)) (bytes int64, copied, again int) {
	arrived := make([]ids, len(c.Partitions))
	for {
		moves := Plan(c, balancing()).Moves
		moves = slices.DeleteFunc(moves, func(m Move) bool { return m.Reason == ForLeaders })
		if len(moves) == 0 {
			return bytes, copied, again
		}
		reorder(moves)
		moves = moves[:min(len(moves), 4)]
		for _, m := range moves {
			added := minus(m.To, c.Partitions[m.Partition].Replicas)
			departed := minus(arrived[m.Partition], m.To)
			arrived[m.Partition] = append(minus(arrived[m.Partition], departed), added...)
			copied += len(added)
			again += len(departed)
		}
		bytes += copiedBytes(c, moves)
		c = applied(c, moves)
	}
}

func TestQualityOfPartialPlans(t *testing.T) {
	suite.LongOnly(t)
	random := rand.New(rand.NewPCG(1, 1))
	shuffle := func(moves []Move) { random.Shuffle(len(moves), reflect.Swapper(moves)) }
	for i, reorder := range []func([]Move){func([]Move) {}, shuffle} {
		var ratios distribution
		copies, repeats := 0, 0
		for _, r := range slices.DeleteFunc(resizings(), func(r resizing) bool { return r.to > 9 }) {
			for seed := range 50 {
				c := r.build(seed)
				bytes, copied, again := execute(c, reorder)
				ratios = append(ratios, float64(bytes)/float64(copiedBytes(c, Plan(c, balancing()).Moves)))
				copies += copied
				repeats += again
			}
		}
		t.Logf("shuffled %t: moved/planned %v; %d of %d moved again", i == 1, ratios, repeats, copies)
		if ratios.percentile(90) > 1.1 || repeats*100 > copies {
			t.Error("planning again wastes moves")
		}
	}
}

// search tries every rack-diverse assignment of a cluster with one topic.
type search struct {
	Cluster
	// choices has the possible sets of replicas, as indexes of open.
	choices       [][]int
	open          ids
	bytes, counts []int64
	visit         func(cost int64)
}

func newSearch(c Cluster) *search {
	s := &search{Cluster: c}
	for _, b := range c.Brokers {
		if b.Role == Open {
			s.open = append(s.open, b.ID)
		}
	}
	factor := len(c.Partitions[0].Replicas)
	for set := range uint(1) << len(s.open) {
		var choice []int
		var replicas []kafka.BrokerID
		for i, id := range s.open {
			if set&(1<<i) != 0 {
				choice = append(choice, i)
				replicas = append(replicas, id)
			}
		}
		diverse := len(perRack(c, replicas)) == min(factor, len(perRack(c, s.open)))
		if bits.OnesCount(set) == factor && diverse {
			s.choices = append(s.choices, choice)
		}
	}
	s.bytes = make([]int64, len(s.open))
	s.counts = make([]int64, len(s.open))
	return s
}

func (s *search) assign(index int, cost int64) {
	if index == len(s.Partitions) {
		s.visit(cost)
		return
	}
	p := &s.Partitions[index]
	for _, choice := range s.choices {
		added := cost
		for _, i := range choice {
			s.bytes[i] += p.Bytes
			s.counts[i]++
			if !slices.Contains(p.Replicas, s.open[i]) {
				added += p.Bytes
			}
		}
		s.assign(index+1, added)
		for _, i := range choice {
			s.bytes[i] -= p.Bytes
			s.counts[i]--
		}
	}
}

// optimum returns the fewest bytes that reach an even spread and the given deviation, and the
// smallest deviation of any even spread.
func optimum(c Cluster, deviationMax float64) (bytes int64, deviation float64) {
	bytes, deviation = math.MaxInt64, math.Inf(1)
	s := newSearch(c)
	s.visit = func(cost int64) {
		if slices.Max(s.counts)-slices.Min(s.counts) > 1 {
			return
		}
		reached := deviationOf(s.bytes)
		deviation = min(deviation, reached)
		if reached <= deviationMax+1e-9 {
			bytes = min(bytes, cost)
		}
	}
	s.assign(0, 0)
	return bytes, deviation
}

func TestQualityAgainstOptimum(t *testing.T) {
	for _, z := range []sizes{similarSizes(), skewedSizes()} {
		for _, r := range []resizing{
			{shape{3, 0, 1, 8, 3, z}, 4},
			{shape{2, 0, 1, 10, 1, z}, 3},
			{shape{2, 2, 1, 8, 2, z}, 4},
			{shape{5, 0, 1, 6, 2, z}, 4},
		} {
			var ratios distribution
			var feasible distribution // the ratios where the tolerance can be met
			missed := 0
			for seed := range suite.Size(10, 200) {
				c := r.build(seed)
				moves := Plan(c, balancing()).Moves
				deviation := deviationOf(openBytes(applied(c, moves)))
				bytes, possible := optimum(c, max(deviation, 0.1))
				if bytes > copiedBytes(c, moves) {
					t.Fatalf("%v, seed %d: the result is not rack-diverse and evenly spread", r, seed)
				}
				ratios = append(ratios, float64(copiedBytes(c, moves))/float64(bytes))
				if possible <= 0.1 {
					feasible = append(feasible, ratios[seed])
					missed += oneIf(deviation > 0.1)
				}
			}
			t.Logf("%v: moved/optimum %v; in %d feasible cases %v, and %d outside 10%%",
				r, ratios, len(feasible), feasible, missed)
			if feasible.percentile(75) > 1.2 || missed*10 > len(ratios) {
				t.Errorf("%v misses the targets", r)
			}
		}
	}
}
