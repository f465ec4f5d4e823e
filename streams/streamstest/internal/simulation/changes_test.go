package simulation_test

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
	"odradek/streams/streamstest/internal/simulation"
)

type (
	part       = func(*streams.Topology)
	lineStream = *streams.Stream[string, string]
	incident   = simulation.Incident
)

// version returns a version of one application.
func version(parts ...part) func() *streams.Topology {
	return func() *streams.Topology {
		t := streams.NewTopology("app")
		t.PreferOrder()
		for _, add := range parts {
			add(t)
		}
		return t
	}
}

// upgrades returns the families that deploy a second version.
func upgrades() []family {
	words, rolling := counting(fromLines, "counts"), []string{"deploy.rolling", "deploy.task-upgraded"}
	trimmed := func(t *streams.Topology) lineStream {
		return streams.MapValues(fromLines(t), strings.TrimSpace)
	}
	withLines := func(t *streams.Topology) lineStream {
		in := fromLines(t)
		streams.SelectKey(in, func(_, line string) string { return line }).GroupByKey().Count("lines")
		return in
	}
	withLast := func(t *streams.Topology) {
		grouped := groupWords(fromLines(t))
		grouped.Reduce("last", func(_, word string) string { return word })
		to(grouped.Count("counts").ToStream(), "counts")
	}
	a := func(run *streamstest.Run) { numbers(run, []string{"a"}) }
	upgrade := func(name string, from, to []part, input func(*streamstest.Run),
		check func(*streamstest.Run) error, reaches ...string) family {
		return family{name, streamstest.Simulation{Topology: version(from...),
			Upgrade: version(to...), Input: input, Check: check, AllowLate: true}, reaches}
	}
	return []family{
		upgrade("stateless-step", []part{words}, []part{counting(trimmed, "counts")}, lines,
			checkCounts, rolling...),
		upgrade("reorder", []part{words, timers}, []part{timers, words}, linesAndNumbers,
			checkCounts, rolling...),
		upgrade("new-store", []part{words}, []part{withLast}, lines, checkCounts, rolling...),
		upgrade("new-subtopology", []part{words}, []part{counting(withLines, "counts"), timers, latest},
			linesAndNumbers, checkCounts, rolling...),
		upgrade("removed-store", []part{withLast}, []part{words, discard("last")}, lines,
			checkCounts, rolling...),
		upgrade("rename", []part{words}, []part{counting(fromLines, "totals"), rename}, lines,
			checkCounts, rolling...),
		upgrade("grace", []part{closing(300*ms, 0)}, []part{closing(300*ms, 900*ms)}, a,
			checkClosedOnce, rolling...),
		upgrade("ttl", []part{expiring(200 * ms)}, []part{expiring(800 * ms)}, a, nil, rolling...),
		upgrade("new-input", []part{timers}, []part{mergedTimers},
			func(run *streamstest.Run) { numbers(run, []string{"a", "b", "c"}) }, nil, rolling...),
		upgrade("json-field", []part{joinOrders(func(o order) string { return o.Customer })},
			[]part{joinOrders(func(o notedOrder) string { return o.Customer })}, orders, checkOrders,
			rolling...),
		upgrade("window-size", []part{closing(300*ms, 0)}, []part{closing(500*ms, 0), discard("sums")},
			a, checkClosedOnce, "deploy.stop-all", "deploy.task-upgraded"),
		upgrade("refused", []part{words}, []part{counting(fromLines, "totals")},
			func(run *streamstest.Run) {
				lines(run)
				simulation.Schedule(run, incident{Stops: true, Down: down(run)})
			}, checkCounts, either("deploy.refused")...),
	}
}

// incidents returns the families in which a topic changes or an instance is absent.
func incidents() []family {
	summing := func(in stream) { to(in.GroupByKey().Reduce("sums", sum).ToStream(), "out") }
	keyed := func(t *streams.Topology) { summing(from(t, "a")) }
	copying := func(t *streams.Topology) { to(from(t, "a"), "out") }
	regrouped := func(in stream) {
		summing(streams.SelectKey(in, func(_ string, v int64) string { return bucket(v, 5) }))
	}
	repartitioned := func(t *streams.Topology) { regrouped(from(t, "a")) }
	matching := func(t *streams.Topology) {
		regrouped(streams.FromPattern(t, "[ab]", streams.String, streams.Decimal))
	}
	consent := func(t *streams.Topology) { t.DiscardOffsets("a", "recreated") }
	change := func(name string, topology part, i incident, event string, remedy ...part) family {
		s := streamstest.Simulation{Topology: version(topology), Input: changing(i)}
		if remedy != nil {
			s.Upgrade = version(topology, remedy[0])
		}
		return family{name, s, either(event)}
	}
	tombstones := family{"tombstones",
		streamstest.Simulation{Topology: version(lookUpRows), Input: passingRows},
		append(either("tombstone.missed.changelog"), either("tombstone.missed.global")...)}
	recreate := incident{Topic: "a", Recreate: true, Stops: true}
	return []family{
		change("rewind", keyed, recreate, "topic.recreated"),
		change("discard-offsets", repartitioned, recreate, "topic.recreated", consent),
		change("recreated-match", matching, incident{Topic: "a", Recreate: true}, "topic.recreated"),
		change("new-match", matching, incident{Topic: "b"}, "topic.created"),
		change("grow-stateless", copying, incident{Topic: "a"}, "topic.grown"),
		change("grow-repartitioned", repartitioned, incident{Topic: "a"}, "topic.grown"),
		change("grow-keyed", keyed, incident{Topic: "a", Stops: true}, "topic.grown", discard("sums")),
		tombstones, tombstones, // twice, because the log cleaner is too slow in many seeds
	}
}

// down alternates between the seeds of a family.
func down(run *streamstest.Run) bool { return run.Seed%2 == 0 }

func either(event string) []string { return []string{event + ".down", event + ".running"} }

func rename(t *streams.Topology) { t.RenameStore("counts", "totals") }
func latest(t *streams.Topology) { t.StartAtLatest() }

func discard(store string) part {
	return func(t *streams.Topology) { t.DiscardStore(store, "test") }
}

func linesAndNumbers(run *streamstest.Run) {
	for i := range int64(100) {
		line(run)
		number(run, i, "a")
	}
}

// changing returns input with a change of a topic in the middle. Unless the topic is recreated, it
// gets more partitions than "a" had.
func changing(i incident) func(*streamstest.Run) {
	return func(run *streamstest.Run) {
		i.Partitions, i.Down = 1+int32(run.Seed%3), down(run)
		if !i.Recreate {
			i.Partitions += 1 + run.Rand.Int32N(2)
		}
		topics := []string{"a"}
		for n := range int64(200) {
			if n == 80 {
				simulation.Schedule(run, i)
				topics = append(topics, i.Topic)
			}
			number(run, n, topics[run.Rand.IntN(len(topics))])
		}
	}
}

func expiring(ttl time.Duration) part {
	return func(t *streams.Topology) {
		to(from(t, "a").GroupByKey().Reduce("sums", sum, streams.TTL(ttl)).ToStream(), "out")
	}
}

// mergedTimers is timers with another input and a global table.
func mergedTimers(t *streams.Topology) {
	global := streams.FromGlobalTable(t, "c", "c", streams.String, streams.Decimal)
	to(streams.LeftJoinGlobal(batches(t, from(t, "a").Merge(from(t, "b"))), global,
		func(key string, _ int64) string { return key }, left), "out")
}

// closing emits the sum of each window once.
func closing(size, grace time.Duration) part {
	return func(t *streams.Topology) {
		w := streams.TumblingWindows(size).Grace(grace).EmitOnClose()
		streams.WindowedBy(from(t, "a").GroupByKey(), w).Reduce("sums", sum).ToStream().
			To("out", streams.SessionWindowed(streams.String), streams.Decimal)
	}
}

func checkClosedOnce(run *streamstest.Run) error {
	seen := map[string]bool{}
	for _, r := range streamstest.Consume(run, "out", streams.String, streams.Decimal) {
		if seen[r.Key] {
			return fmt.Errorf("window %q closed twice", r.Key)
		}
		seen[r.Key] = true
	}
	return nil
}

type (
	order      struct{ Customer string }
	notedOrder struct{ Note, Customer string }
)

// joinOrders joins each order with the number in its customer's row.
func joinOrders[Order any](customer func(Order) string) part {
	return func(t *streams.Topology) {
		all := streams.FromTable(t, "orders", "orders", streams.String, streams.JSON[Order]())
		to(streams.JoinForeignKey(all, fromTable(t, "b"), "join",
			func(_ string, o Order) (string, bool) { return customer(o), true },
			func(_ Order, n int64) int64 { return n }, streams.Decimal).ToStream(), "out")
	}
}

// orders writes most orders once, so that rows of the first version remain.
func orders(run *streamstest.Run) {
	for i := range int64(150) {
		customer := bucket(run.Rand.Int64(), 8)
		if i%3 == 0 {
			streamstest.Produce(run, "orders", streams.String, streams.JSON[order](),
				streams.Record[string, order]{Key: bucket(run.Rand.Int64(), 40), Value: order{customer}})
		} else {
			streamstest.Produce(run, "b", streams.String, streams.Decimal, record{Key: customer, Value: i})
		}
	}
}

func checkOrders(run *streamstest.Run) error {
	customers, want := lastValues(run, "b", streams.Decimal), map[string]int64{}
	for key, o := range lastValues(run, "orders", streams.JSON[order]()) {
		if n, found := customers[o.Customer]; found {
			want[key] = n
		}
	}
	if got := lastValues(run, "out", streams.Decimal); !maps.Equal(got, want) {
		return fmt.Errorf("the join is %v, want %v", got, want)
	}
	return nil
}

func lastValues[V any](run *streamstest.Run, topic string, codec streams.Codec[V]) map[string]V {
	rows := map[string]V{}
	for _, r := range streamstest.Consume(run, topic, streams.String, codec) {
		if rows[r.Key] = r.Value; r.NullValue {
			delete(rows, r.Key)
		}
	}
	return rows
}

func lookUpRows(t *streams.Topology) {
	global := streams.FromGlobalTable(t, "c", "c", streams.String, streams.Decimal)
	to(streams.LeftJoinGlobal(fromTable(t, "a").ToStream(), global,
		func(key string, _ int64) string { return key }, left), "out")
}

// passingRows deletes each row soon after it has been written, and never writes it again. So a
// store that misses a tombstone stays wrong.
func passingRows(run *streamstest.Run) {
	const lifetime = 8
	for i := range int64(100) {
		for _, topic := range []string{"a", "c"} {
			streamstest.Produce(run, topic, streams.String, streams.Decimal,
				record{Key: fmt.Sprint(i), Value: i}, record{Key: fmt.Sprint(i - lifetime), NullValue: true})
		}
	}
	simulation.Schedule(run, incident{Absence: true, Down: down(run)})
}
