package simulation_test

import (
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
	"odradek/streams/streamstest/internal/simulation"
)

// versioned looks up a table with the given options, and also aggregates its latest rows.
func versioned(options ...streams.StoreOption) part {
	return func(t *streams.Topology) {
		rows := fromTable(t, "b", options...).Filter(func(_ string, v int64) bool { return v%9 != 0 })
		to(streams.LeftJoinTable(from(t, "a"), rows, "join", left), "out")
		groups := streams.GroupTableBy(rows, "groups",
			func(_ string, v int64) (string, int64) { return bucket(v, 3), v },
			streams.String, streams.Decimal)
		to(groups.Count("counts").ToStream(), "counts")
	}
}

func TestVersionedTables(t *testing.T) {
	suite.LongOnly(t)
	short, long := versioned(streams.Versioned(200*ms)), versioned(streams.Versioned(600*ms))
	for _, test := range []struct {
		name     string
		from, to func() *streams.Topology
	}{
		{"steady", version(short), nil},
		{"gained", version(versioned()), version(short)},
		{"raised", version(short), version(long)},
		{"lost", version(short), version(versioned(), discard("b-history"))},
	} {
		t.Run(test.name, func(t *testing.T) {
			streamstest.Simulate(t, streamstest.Simulation{
				Topology: test.from, Upgrade: test.to, Seeds: 5, AllowLate: true,
				Input: func(run *streamstest.Run) { numbers(run, []string{"a", "b"}) },
			})
		})
	}
}

// TestVersionedCampaign checks the results of two lookups against a model. The second one reads a
// copy of the table, which must also receive the updates that are out of order.
func TestVersionedCampaign(t *testing.T) {
	build := func(t *streams.Topology) stream {
		return twoLookups(from(t, "a"), fromTable(t, "b", streams.Versioned(400*ms)))
	}
	c := orderCase{"versioned", []string{"a", "b"}, build, versionedModel}
	runOrderCampaign(t, []orderCase{c}, produceOutOfOrder)
}

// produceOutOfOrder follows every second event with an older one of the same topic and key.
func produceOutOfOrder(c orderCase, run *streamstest.Run) (events []event) {
	simulation.Schedule(run, simulation.Incident{Backlog: true})
	for i := range int64(150) {
		r := record{Key: bucket(run.Rand.Int64(), 5), Time: time.UnixMilli(300 + 10*i)}
		e := event{c.topics[run.Rand.IntN(len(c.topics))], r}
		if i%3 == 2 {
			e = events[i-1]
			e.Time = time.UnixMilli(e.Time.UnixMilli() - run.Rand.Int64N(300))
		}
		e.Value = i
		e.NullValue = e.topic == "b" && run.Rand.IntN(5) == 0
		events = append(events, e)
		streamstest.Produce(run, e.topic, streams.String, streams.Decimal, e.record)
	}
	return events
}

func versionedModel(events []event) (out []int64) {
	var updates []event
	rowAt := func(key string, at time.Time) int64 {
		var found event
		for _, u := range updates {
			if u.Key == key && !u.Time.After(at) && !u.Time.Before(found.Time) {
				found = u
			}
		}
		if found.NullValue {
			return 0
		}
		return found.Value
	}
	for _, e := range events {
		if e.topic == "b" {
			updates = append(updates, e)
			continue
		}
		first := e.Value + rowAt(e.Key, e.Time)
		out = append(out, pair(first, rowAt(movedKey(e.Key, first), e.Time)))
	}
	return out
}
