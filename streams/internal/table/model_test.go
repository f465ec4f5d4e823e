package table_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// rows is the model of a table.
type rows map[string]string

func (r rows) get(key string) *string {
	if value, ok := r[key]; ok {
		return &value
	}
	return nil
}

func (r rows) set(key, value string) {
	if r[key] = value; value == tombstone {
		delete(r, key)
	}
}

// keys includes the empty key, and keys that are prefixes of others.
func keys() []string { return []string{"", "a", "ab", "c"} }

func checksum(value string) (sum int) {
	for _, c := range value {
		sum += int(c)
	}
	return sum
}

func keyOf(_, value string) string { return keys()[checksum(value)%len(keys())] }
func keep(_, value string) bool    { return checksum(value)%3 != 0 }

func reference(key, value string) (string, bool) { return keyOf(key, value), keep(key, value) }

// query pairs a table with its model, a function that computes a key's value from the current
// inputs.
type query struct {
	table *textTable
	value func(key string) *string
}

func when(present bool, value string) *string {
	if present {
		return &value
	}
	return nil
}

// generator builds a random tree of operators, with a topic for each leaf.
type generator struct {
	t          *rapid.T
	topology   *streams.Topology
	inputs     map[string]rows
	partitions map[string]int32
	names      int
}

func (g *generator) name() string {
	g.names++
	return fmt.Sprint("n", g.names)
}

func (g *generator) query(depth int, partitions int32) query {
	if depth == 0 {
		topic, input := g.name(), rows{}
		g.inputs[topic], g.partitions[topic] = input, partitions
		return query{burstTable(g.topology, topic), input.get}
	}
	in := g.query(depth-1, partitions)
	kinds := []string{"foreign key", "join", "coalesce", "regroup", "filter", "map", "materialize"}
	switch rapid.SampledFrom(kinds).Draw(g.t, "operator") {
	case "foreign key":
		return g.foreignKey(in, g.query(depth-1, partitions%3+1))
	case "join":
		return g.join(in, g.query(depth-1, partitions))
	case "coalesce":
		return query{in.table.Coalesce(), in.value}
	case "regroup":
		return g.regroup(in)
	case "filter":
		return filtered(in)
	case "map":
		mark := func(v string) string { return v + "'" }
		return query{streams.MapTableValues(in.table, mark), func(key string) *string {
			v := in.value(key)
			return when(v != nil, mark(show(v)))
		}}
	default:
		return query{in.table.Materialize(g.name()), in.value}
	}
}

func (g *generator) join(left, right query) (q query) {
	kind := rapid.SampledFrom([]string{"inner", "left", "outer"}).Draw(g.t, "join")
	switch kind {
	case "inner":
		q.table = streams.JoinTables(left.table, right.table, innerPair)
	case "left":
		q.table = streams.LeftJoinTables(left.table, right.table, leftPair)
	default:
		q.table = streams.OuterJoinTables(left.table, right.table, outerPair)
	}
	q.value = func(key string) *string {
		l, r := left.value(key), right.value(key)
		present := map[string]bool{
			"inner": l != nil && r != nil, "left": l != nil, "outer": l != nil || r != nil,
		}
		return when(present[kind], outerPair(l, r))
	}
	return q
}

func (g *generator) foreignKey(left, right query) (q query) {
	leftJoin := rapid.Bool().Draw(g.t, "left join")
	if l, r := left.table, right.table; leftJoin {
		q.table = streams.LeftJoinForeignKey(l, r, g.name(), reference, leftPair, streams.String)
	} else {
		q.table = streams.JoinForeignKey(l, r, g.name(), reference, innerPair, streams.String)
	}
	q.value = func(key string) *string {
		var r *string
		l := left.value(key)
		if foreignKey, ok := reference(key, show(l)); ok {
			r = right.value(foreignKey)
		}
		return when(l != nil && (leftJoin || r != nil), outerPair(l, r))
	}
	return q
}

// regroup counts each value in its group, with aggregators that modify their argument.
func (g *generator) regroup(in query) query {
	type bag = map[string]int
	count := func(step int) func(_, value string, b bag) bag {
		return func(_, value string, b bag) bag {
			if b[value] += step; b[value] == 0 {
				delete(b, value)
			}
			return b
		}
	}
	grouped := streams.GroupTableBy(in.table, g.name(),
		func(k, v string) (string, string) { return keyOf(k, v), v }, streams.String, streams.String)
	bags := streams.AggregateTable(grouped, g.name(), func() bag { return bag{} },
		count(1), count(-1), streams.JSON[bag]()).Filter(func(_ string, b bag) bool { return len(b) > 0 })
	printed := streams.MapTableValues(bags, func(b bag) string { return fmt.Sprint(b) })
	return query{printed.WithCodec(streams.String), func(group string) *string {
		b := bag{}
		for _, key := range keys() {
			if v := in.value(key); v != nil && keyOf(key, *v) == group {
				b[*v]++
			}
		}
		return when(len(b) > 0, fmt.Sprint(b))
	}}
}

// write pipes a burst of updates. A burst that contains poison must have no effect.
func (g *generator) write(s *script) {
	topic := rapid.SampledFrom(slices.Sorted(maps.Keys(g.inputs))).Draw(g.t, "topic")
	key := rapid.SampledFrom(keys()).Draw(g.t, "key")
	value := rapid.SampledFrom([]string{tombstone, "1", "2", "3", "4", poison, "5", "7", ""})
	burst := rapid.SliceOfN(value, 1, 3).Draw(g.t, "values")
	s.pipe(topic, key, strings.Join(burst, ","), rapid.Int64Range(0, 50).Draw(g.t, "time"))
	if !slices.Contains(burst, poison) {
		g.inputs[topic].set(key, burst[len(burst)-1])
	}
}

func TestComposedTablesEqualTheirModel(t *testing.T) {
	suite.QuickChecks(t, 30)
	rapid.Check(t, func(t *rapid.T) {
		g := &generator{t, streams.NewTopology("app"), map[string]rows{}, map[string]int32{}, 0}
		g.expectModel(g.query(rapid.IntRange(1, 3).Draw(t, "depth"), 3))
	})
}

// expectModel compares the output of q with its model, for random input.
func (g *generator) expectModel(q query) {
	t := g.t
	s := start(t, g.topology, q.table.ToStream(), streamstest.DriverConfig{
		Partitions: g.partitions, ManualCommit: true, OnError: streams.ErrorPolicy{Skip: true},
	})
	got := rows{}
	for range rapid.IntRange(4, 12).Draw(t, "commits") {
		for range rapid.IntRange(2, 10).Draw(t, "writes") {
			g.write(s)
		}
		if s.Commit(); rapid.IntRange(0, 3).Draw(t, "restart") == 0 {
			s.Restart()
		}
		for _, r := range s.out.Read() {
			got.set(r.Key, show(r.Value))
		}
		for _, key := range keys() {
			if got, want := show(got.get(key)), show(q.value(key)); got != want {
				t.Fatalf("row %q is %q, want %q, in %v", key, got, want, g.topology)
			}
		}
	}
	for _, failure := range s.Failures() {
		if !strings.Contains(failure.Error(), poison) {
			t.Fatal(failure)
		}
	}
}

func TestEnrichedAggregateEqualsItsModel(t *testing.T) {
	suite.QuickChecks(t, 30)
	rapid.Check(t, func(t *rapid.T) {
		topology := streams.NewTopology("app")
		local := streams.FromTable(topology, "local", "local", streams.String, streams.String)
		global := streams.FromGlobalTable(topology, "global", "global", streams.String, streams.String)
		events := streams.SelectKey(textStream(topology, "events"), keyOf)
		events = streams.JoinTable(events, local, "events", innerPair)
		events = streams.LeftJoinGlobal(events, global, keyOf, leftPair)
		s := start(t, topology, events.GroupByKey().Reduce("all", concat).ToStream(),
			streamstest.DriverConfig{Partitions: map[string]int32{"events": 2, "local": 3, "global": 4}})
		tables, all, times := map[string]rows{"local": {}, "global": {}}, rows{}, map[string]int64{}
		for range 40 {
			action := rapid.SampledFrom([]string{"events", "local", "global", "restart"}).Draw(t, "action")
			key := rapid.SampledFrom(keys()).Draw(t, "key")
			value := rapid.SampledFrom([]string{"1", "2", tombstone, "3", ""}).Draw(t, "value")
			millis := rapid.Int64Range(0, 50).Draw(t, "time")
			if action == "restart" {
				s.Restart()
				continue
			}
			s.pipe(action, key, value, millis)
			if group := keyOf(key, value); action != "events" {
				tables[action].set(key, value)
			} else if row, ok := tables["local"][group]; ok && value != tombstone {
				value = innerPair(value, row)
				all[group] += leftPair(value, tables["global"].get(keyOf(group, value)))
				times[group] = max(times[group], millis)
				s.expect(fmt.Sprintf("%s=%s@%d", group, all[group], times[group]))
			}
			s.expect()
		}
	})
}
