package placement

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/kafka"
)

type (
	parts = []Partition
	lines = []string
	roles = map[int]Role
	// disks has each broker's directories. UsedBytes counts only the other files.
	disks = [][]Dir
)

// story is a small cluster and its plan.
type story struct {
	name, racks string
	roles       roles
	disks       disks
	has         parts
	edit        func(*Cluster, *Options)
	want        lines
}

// on returns a partition that is a topic of its own.
func on(bytes int64, replicas ...kafka.BrokerID) Partition {
	return Partition{Bytes: bytes, Replicas: replicas, Dirs: make([]int, len(replicas))}
}

func inTopic(name string, partitions ...Partition) parts {
	for i := range partitions {
		partitions[i].Topic = name
	}
	return partitions
}

func pinned(p Partition) Partition {
	p.Freedom = Pinned
	return p
}

func disk(otherBytes int64) []Dir { return []Dir{{TotalBytes: 100, UsedBytes: otherBytes}} }

func (s story) cluster() Cluster {
	c := Cluster{inRacks(s.racks), s.has}
	for i := range c.Brokers {
		c.Brokers[i].Role = s.roles[i+1]
		if s.disks != nil {
			c.Brokers[i].Dirs = s.disks[i]
		}
	}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		if p.Topic == "" {
			p.Topic = fmt.Sprint(i)
		}
		if s.disks == nil {
			p.Dirs = nil
		}
		charge(c, *p, 1)
	}
	return c
}

func runStories(t *testing.T, scope Scope, stories []story) {
	for _, s := range stories {
		t.Run(s.name, func(t *testing.T) {
			c, o := s.cluster(), balancing()
			o.Scope = scope
			if s.edit != nil {
				s.edit(&c, &o)
			}
			r := Plan(c, o)
			checkPlan(t, c, o, r)
			var got lines
			for _, m := range r.Moves {
				got = append(got, fmt.Sprintf("%d to %v for %s", m.Partition, m.To, m.Reason))
			}
			causes := lines{NoBroker: "no broker", NoSpace: "no space", IsPinned: "pinned"}
			for _, obstacle := range r.Obstacles {
				got = append(got, fmt.Sprintf("%s: %s", obstacle.Goal, causes[obstacle.Cause]))
			}
			if diff := cmp.Diff(s.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestReplication(t *testing.T) {
	lost := roles{1: Leaving}
	runStories(t, Replace, []story{
		{name: "the replacement keeps the rack", racks: "abba", roles: lost,
			has: parts{pinned(on(9, 2, 1)), on(50, 4)}, want: lines{"0 to [2 4] for replication"}},
		{name: "three replicas on three brokers", racks: "...", roles: lost,
			has: parts{on(9, 1, 2, 3)}, want: lines{"replication: no broker"}},
		{name: "a restart moves nothing", racks: "...", roles: roles{1: Closed}, has: parts{on(9, 1, 2)}},
		{name: "unknown sizes spread evenly", racks: "....", roles: lost,
			has:  parts{on(0, 1), on(0, 1), on(0, 1)},
			want: lines{"0 to [2] for replication", "1 to [3] for replication", "2 to [4] for replication"}},
		{name: "up to the high watermark", racks: "aba", roles: lost,
			disks: disks{disk(0), disk(0), disk(75)},
			has:   parts{on(10, 2, 1)}, want: lines{"0 to [2 3] for replication"}},
		{name: "a lost rack does not fill the others", racks: "abb", roles: lost,
			disks: disks{disk(0), disk(0), disk(70)},
			has:   parts{on(10, 2, 1)}, want: lines{"replication: no space"}},
		{name: "a full disk takes no empty replica", racks: "..", roles: lost,
			disks: disks{disk(0), disk(86)}, has: parts{on(0, 1)}, want: lines{"replication: no space"}},
		{name: "as many replicas as brokers", racks: "..", has: parts{on(9, 1)},
			edit: func(_ *Cluster, o *Options) { o.ReplicasMin = math.MaxInt },
			want: lines{"0 to [1 2] for replication"}},
	})
}

func TestRacks(t *testing.T) {
	runStories(t, Repair, []story{
		{name: "the heavier broker gives way", racks: "aab",
			has: parts{on(9, 1, 2), on(9, 2)}, want: lines{"0 to [1 3] for racks"}},
		{name: "pinned", racks: "aab", has: parts{pinned(on(9, 1, 2))}, want: lines{"racks: pinned"}},
		{name: "the other rack is closed", racks: "aab", roles: roles{3: Closed},
			has: parts{on(9, 1, 2)}},
		{name: "the other rack is full", racks: "aab", disks: disks{disk(0), disk(0), disk(80)},
			has: parts{on(9, 1, 2)}, want: lines{"racks: no space"}},
	})
}

func TestRelief(t *testing.T) {
	runStories(t, Relieve, []story{
		{name: "the fewest bytes", racks: "..", disks: disks{disk(0), disk(0)},
			has:  parts{on(55, 1), on(13, 1), on(9, 1), on(9, 1), on(0, 1)},
			want: lines{"1 to [2] for disk"}},
		{name: "between the watermarks", racks: "..", disks: disks{disk(70), disk(0)},
			has: parts{on(10, 1)}},
		{name: "a relief continues", racks: "..", disks: disks{disk(70), disk(0)},
			edit: func(c *Cluster, _ *Options) { c.Brokers[0].Dirs[0].Relieving = true },
			has:  parts{on(10, 1)}, want: lines{"0 to [2] for disk"}},
		{name: "moves in flight suffice", racks: "..", disks: disks{disk(80), disk(0)},
			edit: func(c *Cluster, _ *Options) { c.Brokers[0].Dirs[0].DepartingBytes = 20 },
			has:  parts{on(10, 1)}},
		{name: "within the broker", racks: "..", disks: disks{append(disk(70), disk(50)...), disk(0)},
			edit: func(_ *Cluster, o *Options) { o.LocalMoves = true },
			has:  parts{on(20, 1)}, want: lines{"0 to [1] for disk"}},
		{name: "other files fill the disk", racks: "..", disks: disks{disk(90), disk(0)},
			has: parts{on(2, 1)}, want: lines{"disk: no space"}},
		{name: "other files exceed the low watermark", racks: "..", disks: disks{disk(78), disk(0)},
			has: parts{on(8, 1), on(2, 1)}, want: lines{"0 to [2] for disk"}},
		{name: "full disks share a new broker", racks: "...", disks: disks{disk(72), disk(72), disk(0)},
			has:  parts{on(14, 1, 2), on(13, 1, 2)},
			want: lines{"0 to [3 2] for disk", "1 to [1 3] for disk", "disk: no space"}},
		{name: "racks come first", racks: "abb", disks: disks{disk(70), disk(0), disk(0)},
			has: parts{on(20, 1, 2)}, want: lines{"disk: no broker"}},
		{name: "pinned", racks: "..", disks: disks{disk(70), disk(0)},
			has: parts{pinned(on(20, 1))}, want: lines{"disk: pinned"}},
	})
}

func TestBalance(t *testing.T) {
	runStories(t, Balance, []story{
		{name: "no brokers"},
		{name: "within the tolerance", racks: "..", has: parts{on(100, 1), on(9, 1), on(91, 2)}},
		{name: "outside the tolerance", racks: "..", has: parts{on(100, 1), on(12, 1), on(88, 2)},
			want: lines{"1 to [2] for bytes"}},
		{name: "exabytes", racks: "..", has: parts{on(100<<54, 1), on(12<<54, 1), on(88<<54, 2)},
			disks: disks{{{TotalBytes: math.MaxInt64}}, {{TotalBytes: math.MaxInt64}}},
			want:  lines{"1 to [2] for bytes"}},
		{name: "a negligible deviation", racks: "..", has: parts{on(100, 1), on(12, 1), on(88, 2)},
			edit: func(_ *Cluster, o *Options) { o.NegligibleBytes = 12 }},
		{name: "no large move for a tiny gain", racks: "..",
			has: parts{on(100, 1), on(100, 1), on(95, 2)}},
		{name: "spread also evens out the bytes", racks: "..",
			has:  inTopic("t", on(52, 1), on(46, 1), on(2, 1), on(0, 1)),
			want: lines{"1 to [2] for spread", "3 to [2] for spread"}},
		{name: "a swap keeps the spread", racks: "..",
			has:  inTopic("t", on(60, 1), on(30, 1), on(40, 2), on(10, 2)),
			want: lines{"1 to [2] for bytes", "3 to [1] for bytes"}},
		{name: "unequal racks", racks: "aab", has: parts{on(50, 1, 3), on(50, 3, 1)},
			want: lines{"1 to [3 2] for bytes"}},
		{name: "a small disk", racks: "...", disks: disks{disk(0), disk(0), disk(70)},
			has: parts{on(31, 1), on(30, 1)}, want: lines{"1 to [2] for bytes"}},
		{name: "empty topics", racks: "..", has: parts{on(0, 1), on(0, 1)},
			want: lines{"1 to [2] for spread"}},
		{name: "leaders", racks: "..", has: parts{on(9, 1, 2), on(9, 1, 2)},
			want: lines{"0 to [2 1] for leaders"}},
		{name: "a closed broker gains no leaders", racks: "..", roles: roles{2: Closed},
			has: parts{on(9, 1, 2), on(9, 1, 2)}},
	})
}

func TestStripedLeadersGetSeveralHeirs(t *testing.T) {
	for _, factor := range []int{2, 3} {
		c := shape{5, 0, 3, 50, factor, equalSizes()}.build(1)
		moves := Plan(c, balancing()).Moves
		inherited := map[[2]kafka.BrokerID]int{}
		for _, p := range applied(c, moves).Partitions {
			inherited[[2]kafka.BrokerID(p.Replicas)]++
		}
		for pair, count := range inherited {
			if count > 36/factor {
				t.Errorf("factor %d: %d inherits %d of 30 from %d", factor, pair[1], count, pair[0])
			}
		}
		if slices.ContainsFunc(moves, func(m Move) bool { return m.Reason != ForLeaders }) {
			t.Errorf("factor %d: the plan copies data", factor)
		}
	}
}

func TestNewBrokerLeadsEveryTopic(t *testing.T) {
	for seed := range 20 {
		c := balanced(resizing{shape{3, 0, 4, 12, 3, similarSizes()}, 4}.build(seed))
		for topic := range slices.Chunk(c.Partitions, 12) {
			if leaders := loadsOf(Cluster{c.Brokers, topic})[4].Leaders; leaders < 2 || leaders > 4 {
				t.Errorf("seed %d: the new broker leads %d of 12 in %s", seed, leaders, topic[0].Topic)
			}
		}
	}
}

func TestTopicWithDataHasEvenLeadersAfterGrowth(t *testing.T) {
	for seed := range uint64(30) {
		c := Cluster{Brokers: inRacks("....")}
		for i, partitions := range []int{12, 50, 7, 3, 1} {
			create(&c, fmt.Sprint(i), partitions, 3-i%3, seed)
		}
		for i := range 12 {
			c.Partitions[i].Bytes = 1 << 30
		}
		c.Brokers = inRacks("......")
		c = checkPlan(t, c, balancing(), Plan(c, balancing()))
		if gap, _ := leadership(Cluster{c.Brokers, c.Partitions[:12]}); gap > 0 {
			t.Errorf("seed %d: the leaders differ by %d", seed, gap)
		}
	}
}

func TestTopicLeaders(t *testing.T) {
	ledBy := func(topic string, bytes int64, replicas ...kafka.BrokerID) parts {
		return inTopic(topic, on(bytes, replicas...), on(bytes, replicas...))
	}
	runStories(t, Balance, []story{
		{name: "only the totals are even", racks: "..",
			has:  slices.Concat(ledBy("a", 9, 1, 2), ledBy("b", 9, 2, 1)),
			want: lines{"1 to [2 1] for leaders", "3 to [1 2] for leaders"}},
		{name: "the totals come first", racks: "..",
			has: append(ledBy("a", 9, 1, 2), pinned(on(0, 2, 1)), pinned(on(0, 2, 1)))},
		{name: "the smaller topic gives way", racks: "..",
			has: slices.Concat(ledBy("a", 9, 1, 2), inTopic("b", on(1, 1, 2), on(1, 2, 1)),
				parts{pinned(on(0, 2, 1)), pinned(on(0, 2, 1))}),
			want: lines{"1 to [2 1] for leaders", "3 to [1 2] for leaders"}},
	})
}
