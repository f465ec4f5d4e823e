package table_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func expiringTable(t *streams.Topology, topic string) *textTable {
	return textStream(t, topic).ToTable(topic, streams.TTL(100*time.Millisecond))
}

func TestRowsThatExpireTogetherLeaveAJoin(t *testing.T) {
	topology := streams.NewTopology("app")
	joined := streams.JoinTables(expiringTable(topology, "l"), expiringTable(topology, "r"), innerPair)
	s := start(t, topology, joined.ToStream(), streamstest.DriverConfig{})
	s.pipe("l", "a", "1", 1)
	s.pipe("r", "a", "2", 1)
	s.pipe("l", "b", "3", 500)
	s.expect("a=(1 2)@1", "a=-@101")
}

func TestExpiredRowLeavesItsGroup(t *testing.T) {
	topology := streams.NewTopology("app")
	topology.AdvanceWhenIdle(time.Second)
	byValue := func(_, value string) (string, string) { return value, "" }
	counts := streams.GroupTableBy(expiringTable(topology, "in"), "g", byValue,
		streams.String, streams.String).Count("n")
	printed := streams.MapTableValues(counts, func(n int64) string { return fmt.Sprint(n) })
	s := start(t, topology, printed.ToStream(), streamstest.DriverConfig{})
	s.pipe("in", "a", "v", 1)
	s.pipe("in", "b", "v", 2)
	s.Restart()
	s.AdvanceWallClock(time.Minute)
	s.expect("v=1@1", "v=2@2", "v=1@101", "v=0@102")
}

func TestExpiredRowLeavesAForeignKeyJoin(t *testing.T) {
	for _, expiring := range []string{"l", "r"} {
		topology := streams.NewTopology("app")
		side := func(topic string) *textTable {
			if topic == expiring {
				return expiringTable(topology, topic)
			}
			return textStream(topology, topic).ToTable(topic)
		}
		joined := streams.JoinForeignKey(side("l"), side("r"), "j",
			func(_, value string) (string, bool) { return value, true }, innerPair, streams.String)
		s := start(t, topology, joined.ToStream(), streamstest.DriverConfig{})
		s.pipe("r", "f", "2", 1)
		s.pipe("l", "a", "f", 1)
		s.pipe(expiring, "other", "x", 500)
		s.expect("a=(f 2)@1", "a=-@101")
	}
}

func TestExpiryMatchesModel(t *testing.T) {
	const ttl = 100
	rapid.Check(t, func(t *rapid.T) {
		topology := streams.NewTopology("app")
		updates := expiringTable(topology, "in").ToStream().Peek(rejectPoison)
		s := start(t, topology, updates,
			streamstest.DriverConfig{ManualCommit: true, OnError: streams.ErrorPolicy{Skip: true}})
		written := map[string]int64{}
		var now int64
		for range 30 {
			key := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "key")
			value := rapid.SampledFrom([]string{"v", "v", tombstone, poison}).Draw(t, "value")
			at := max(now+rapid.Int64Range(-ttl+1, 70).Draw(t, "offset"), 0)
			s.pipe("in", key, value, at)
			rapid.SampledFrom([]func(){func() {}, s.Commit, s.Restart}).Draw(t, "then")()
			if value == poison {
				s.expect()
				continue
			}
			now = max(now, at)
			keys := slices.Sorted(maps.Keys(written))
			slices.SortStableFunc(keys, func(a, b string) int { return int(written[a] - written[b]) })
			var want []string
			for _, old := range keys {
				if expiredAt := written[old] + ttl; expiredAt <= now {
					want = append(want, fmt.Sprintf("%s=-@%d", old, expiredAt))
					delete(written, old)
				}
			}
			s.expect(append(want, fmt.Sprintf("%s=%s@%d", key, value, at))...)
			written[key] = at
			if value == tombstone {
				delete(written, key)
			}
		}
	})
}
