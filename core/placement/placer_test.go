package placement

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/kafka"
)

// inRacks returns a broker for each letter, which is its rack. A dot stands for none.
func inRacks(racks string) (brokers []Broker) {
	for i, rack := range racks {
		brokers = append(brokers, Broker{ID: kafka.BrokerID(i + 1)})
		if rack != '.' {
			brokers[i].Rack = string(rack)
		}
	}
	return brokers
}

func candidatesOf(c Cluster) (candidates []Candidate) {
	loads := loadsOf(c)
	for _, b := range c.Brokers {
		candidates = append(candidates,
			Candidate{ID: b.ID, Rack: b.Rack, Replicas: loads[b.ID].Replicas, Bytes: loads[b.ID].Bytes})
	}
	return candidates
}

// create adds partitions to a topic with a new placer, as one request does.
func create(c *Cluster, topic string, partitions, factor int, seed uint64) {
	placer := NewPlacer(candidatesOf(*c), scramble(seed))
	var existing []ids
	for _, p := range c.Partitions {
		placer.CountLeader(p.Replicas)
		if p.Topic == topic {
			existing = append(existing, p.Replicas)
		}
	}
	for _, replicas := range placer.Place(existing, partitions, factor) {
		c.Partitions = append(c.Partitions, Partition{Topic: topic, Replicas: replicas})
	}
}

func TestPlacerStandings(t *testing.T) {
	type are = []Standing
	for _, c := range []struct {
		name, racks string
		// The brokers after these are Ready.
		standings are
		want      ids
	}{
		{"nearly full is avoided", "...", are{NearlyFull}, ids{2, 3}},
		{"nearly full gives a rack", "abb", are{NearlyFull, Excluded}, ids{1, 3}},
		{"racks come before space", "abb", are{NearlyFull, NearlyFull}, ids{1, 3}},
		{"fenced is avoided", "...", are{Fenced, NearlyFull}, ids{2, 3}},
		{"fenced is avoided in its rack", "aab", are{Fenced}, ids{2, 3}},
		{"fenced gives a rack", "abb", are{Fenced, NearlyFull}, ids{1, 3}},
		{"the others give no rack", "abcdd", are{Excluded, Impaired, Unavailable}, ids{4, 5}},
		{"too few brokers", "....", are{Unavailable, Impaired, Excluded}, ids{3, 4}},
		{"all are needed", "...", are{Unavailable, Impaired}, ids{1, 2, 3}},
		{"the leader is active", "..", are{Fenced, Excluded}, ids{2}},
	} {
		candidates := candidatesOf(Cluster{Brokers: inRacks(c.racks)})
		for i, standing := range c.standings {
			candidates[i].Standing = standing
		}
		for _, replicas := range NewPlacer(candidates, 1).Place(nil, 6, len(c.want)) {
			badLeader := len(replicas) > 1 && candidates[replicas[0]-1].Standing > NearlyFull
			if badLeader || !slices.Equal(slices.Sorted(slices.Values(replicas)), c.want) {
				t.Errorf("%s: got %v, want %v with a healthy leader", c.name, replicas, c.want)
			}
		}
	}
}

func TestPlacerDividesReplicasBetweenTwoRacks(t *testing.T) {
	c := Cluster{Brokers: inRacks("aaaaabb")}
	create(&c, "orders", 20, 4, 1)
	for _, p := range slices.Concat(c.Partitions, balanced(c).Partitions) {
		if perRack(c, p.Replicas)["a"] != 2 {
			t.Fatalf("%v does not have two replicas in each rack", p.Replicas)
		}
	}
}

func TestPlacerDoesNotHerd(t *testing.T) {
	c := Cluster{inRacks("..."), []Partition{
		{Replicas: ids{1}, Bytes: 9000}, {Replicas: ids{2}, Bytes: 9000}, {Replicas: ids{3}}}}
	for i := range 30 {
		create(&c, fmt.Sprint(i), 1, 1, uint64(i))
	}
	first := c.Partitions[3].Replicas[0]
	if count := loadsOf(c)[3].Replicas; first != 3 || count != 11 {
		t.Errorf("the first topic is on broker %d, and the empty one has %d of 33", first, count)
	}
}

// leadership returns the gap between the leader counts, and the widest between one leader's heirs.
func leadership(c Cluster) (leaderGap, heirGap int) {
	var leaders []int
	for _, leader := range c.Brokers {
		inherited := map[kafka.BrokerID]int{}
		for _, p := range c.Partitions {
			inherited[p.Replicas[1]] += oneIf(p.Replicas[0] == leader.ID)
		}
		var heirs []int
		for _, b := range c.Brokers {
			if len(perRack(c, ids{leader.ID, b.ID})) == 2 {
				heirs = append(heirs, inherited[b.ID])
			}
		}
		heirGap = max(heirGap, slices.Max(heirs)-slices.Min(heirs))
		leaders = append(leaders, loadsOf(c)[leader.ID].Leaders)
	}
	return slices.Max(leaders) - slices.Min(leaders), heirGap
}

func TestPlacerEvensOutLeadersAndHeirs(t *testing.T) {
	for _, racks := range []string{"...", ".....", "......", "abcabc", "abcabcabc"} {
		for _, each := range []int{180, 12, 3, 1} {
			for _, factor := range []int{2, 3} {
				c := Cluster{Brokers: inRacks(racks)}
				for i := range 180 / each {
					create(&c, fmt.Sprint(i), each, factor, uint64(i))
				}
				if leaderGap, heirGap := leadership(c); leaderGap > 2 || heirGap > 4 {
					t.Errorf("racks %s, topics of %dx%d: leaders differ by %d, and heirs by %d",
						racks, each, factor, leaderGap, heirGap)
				}
			}
		}
	}
}

func TestNewPartitionsNeedNoDataMove(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := Cluster{Brokers: inRacks(rapid.StringMatching(`[abcd.]{1,12}`).Draw(t, "racks"))}
		for range rapid.IntRange(1, 6).Draw(t, "requests") {
			for i := range c.Partitions {
				c.Partitions[i].Freedom = Fixed
			}
			create(&c, rapid.StringMatching(`[xyz]`).Draw(t, "topic"),
				rapid.IntRange(1, 30).Draw(t, "partitions"),
				rapid.IntRange(1, min(len(c.Brokers), 5)).Draw(t, "factor"), rapid.Uint64().Draw(t, "seed"))
			for _, m := range Plan(c, balancing()).Moves {
				if m.Reason != ForLeaders {
					t.Fatalf("%+v needs %+v", c.Partitions[m.Partition], m)
				}
			}
		}
	})
}

// BenchmarkPlacer places new partitions on 200 brokers. On two AMD EPYC cores, 100 partitions take
// 3 ms, and the 10,000 that a request may have take 150 ms.
func BenchmarkPlacer(b *testing.B) {
	for _, brokers := range []int{9, 200} {
		candidates := candidatesOf(shape{brokers, 3, 100, 7, 3, skewedSizes()}.build(1))
		for _, partitions := range []int{1, 100, 10_000} {
			b.Run(fmt.Sprintf("%d-brokers/%d", brokers, partitions), func(b *testing.B) {
				for b.Loop() {
					NewPlacer(candidates, 1).Place(nil, partitions, 3)
				}
			})
		}
	}
}

func TestEveryBrokerLeadsItsShareOfANewTopic(t *testing.T) {
	for _, racks := range []string{"...", "....", "aabc", "aaab", "abcabc", "aaaabbc"} {
		c := Cluster{Brokers: inRacks(racks)}
		for i := range 60 {
			first := len(c.Partitions)
			create(&c, fmt.Sprint(i), 1+i%14, 3, uint64(i))
			if gap, _ := leadership(Cluster{c.Brokers, c.Partitions[first:]}); gap > 1 {
				t.Errorf("racks %s: the leaders of topic %d differ by %d", racks, i, gap)
			}
		}
		if gap, _ := leadership(c); gap > 2 {
			t.Errorf("racks %s: all leaders differ by %d", racks, gap)
		}
	}
}

func TestNewTopicsKeepTheirLeadersIfTheTotalsAreEven(t *testing.T) {
	for _, racks := range []string{"...", "....", "aabbb", "abcabc"} {
		c := Cluster{Brokers: inRacks(racks)}
		for i := range 14 {
			create(&c, fmt.Sprint(i), 1+i, 3, uint64(i))
			gap, _ := leadership(c)
			for _, m := range Plan(c, balancing()).Moves {
				if p := c.Partitions[m.Partition]; gap <= 1 && m.To[0] != p.Replicas[0] {
					t.Errorf("racks %s: %+v needs %+v", racks, p, m)
				}
			}
		}
	}
}
