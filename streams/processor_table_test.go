package streams_test

import (
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/internal/graph"
	"odradek/streams/streamstest"
)

type textTable = *streams.Table[string, string]

// readable is a Table or a GlobalTable.
type readable interface {
	streams.AnyStore
	Get(streams.AnyContext, string) (string, bool)
	All(streams.AnyContext) iter.Seq2[string, string]
	Range(c streams.AnyContext, from, to string) iter.Seq2[string, string]
}

// reading adds a processor that runs each value as a command on each table.
func reading(s textStream, tables ...readable) textStream {
	var stores []streams.AnyStore
	for _, table := range tables {
		stores = append(stores, table)
	}
	run := func(c textContext, table readable, r textRecord) {
		rows := func(func(string, string) bool) {}
		switch verb, arg, _ := strings.Cut(r.Value, ":"); verb {
		case "all", "first":
			rows = table.All(c)
		case "range":
			rows = table.Range(c, r.Key, arg)
		default:
			if value, found := table.Get(c, r.Key); found {
				c.Emit(r.Key, value)
			}
		}
		for key, value := range rows {
			c.Emit(key, value)
			if r.Value == "first" {
				break
			}
		}
	}
	return streams.Process(s, "reader", textProcessor{
		Stores: stores,
		OnRecord: func(c textContext, r textRecord) error {
			for _, table := range tables {
				run(c, table, r)
			}
			return nil
		},
	})
}

func rowsOf(topology *streams.Topology, topic string, options ...streams.StoreOption) textTable {
	return streams.FromTable(topology, topic, topic, streams.String, streams.String, options...)
}

// put writes a row at a time. The value "-" deletes it.
func (a *textApp) put(topic, key, value string, millis int64) {
	streamstest.Input(a.Driver, topic, streams.String, streams.String).PipeRecord(textRecord{
		Key: key, Value: value, NullValue: value == "-", Time: time.UnixMilli(millis),
	})
}

func TestProcessorReadsTable(t *testing.T) {
	visible := func(_, value string) bool { return value != "hidden" }
	for name, table := range map[string]func(*streams.Topology) readable{
		"source": func(t *streams.Topology) readable { return rowsOf(t, "rows") },
		"global": func(t *streams.Topology) readable {
			return streams.FromGlobalTable(t, "rows", "rows", streams.String, streams.String)
		},
		"view": func(t *streams.Topology) readable {
			return streams.MapTableValues(rowsOf(t, "rows").Filter(visible), strings.ToLower)
		},
		"coalesced": func(t *streams.Topology) readable { return rowsOf(t, "rows").Coalesce() },
		"materialized after Coalesce": func(t *streams.Topology) readable {
			return rowsOf(t, "rows").Coalesce().Materialize("copy")
		},
	} {
		t.Run(name, func(t *testing.T) {
			build := func(t *streams.Topology, s textStream) textStream { return reading(s, table(t)) }
			a := newTextApp(t, streamstest.DriverConfig{ManualCommit: true}, build)
			a.pipe("a", "get", 0, "")
			a.put("rows", "c", "3", 0)
			a.put("rows", "a", "0", 0)
			a.put("rows", "d", "4", 0)
			a.Restart()
			a.put("rows", "b", "2", 0)
			a.put("rows", "a", "1", 0)
			a.put("rows", "d", "-", 0)
			if name == "view" {
				a.put("rows", "d", "hidden", 0)
				a.put("rows", "e", "UPPER", 0)
				a.pipe("d", "range:z", 0, "e=upper@0")
				a.put("rows", "e", "-", 0)
			}
			a.pipe("a", "get", 1, "a=1@1")
			a.pipe("d", "get", 1, "")
			a.pipe("a", "all", 1, "a=1@1 b=2@1 c=3@1")
			a.pipe("a", "first", 1, "a=1@1")
			a.pipe("b", "range:c", 1, "b=2@1")
			a.pipe("a", "range:", 1, "")
		})
	}
}

func TestProcessorDoesNotSeeExpiredRows(t *testing.T) {
	build := func(t *streams.Topology, s textStream) textStream {
		return reading(s, rowsOf(t, "rows", streams.TTL(time.Second)))
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.put("rows", "a", "1", 0)
	a.put("rows", "b", "2", 1)
	a.pipe("a", "all", 1000, "b=2@1000")
}

func TestProcessorReadsLatestVersions(t *testing.T) {
	build := func(t *streams.Topology, s textStream) textStream {
		rows := rowsOf(t, "rows", streams.Versioned(time.Second))
		return reading(s, rows, streams.MapTableValues(rows, strings.ToUpper))
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.put("rows", "a", "new", 20)
	a.put("rows", "a", "old", 10)
	a.put("rows", "b", "-", 20)
	a.put("rows", "b", "old", 10)
	a.pipe("a", "get", 15, "a=new@15 a=NEW@15")
	a.pipe("a", "all", 15, "a=new@15 a=NEW@15")
}

func TestProcessorScansMaterializedWindows(t *testing.T) {
	type window = streams.Windowed[string]
	type context = *streams.Context[window, string, string]
	build := func(_ *streams.Topology, s textStream) textStream {
		windows := streams.WindowedBy(s.GroupByKey(), streams.TumblingWindows(time.Second).Grace(0))
		counts := windows.Count("counts")
		rows := counts.Materialize("rows")
		return streams.Process(rows.ToStream(), "p", streams.Processor[window, int64, string, string]{
			Stores: []streams.AnyStore{counts, rows},
			OnRecord: func(c context, _ streams.Record[window, int64]) error {
				for key, scanned := range rows.All(c) {
					found, _ := counts.Get(c, key)
					c.Emit(key.Key, fmt.Sprint(scanned, "/", found))
				}
				return nil
			},
		})
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.pipe("a", "v", 0, "a=1/1@0")
	a.pipe("b", "v", 1, "a=1/1@1 b=1/1@1")
	a.pipe("a", "v", 2, "a=2/2@2 b=1/1@2")
}

func TestProcessorReadsJoinedTables(t *testing.T) {
	build := func(t *streams.Topology, s textStream) textStream {
		concat := func(l, r string) string { return l + r }
		return reading(s, streams.JoinTables(rowsOf(t, "l"), rowsOf(t, "r"), concat))
	}
	a := newTextApp(t, streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}, build)
	a.put("l", "a", "1", 0)
	a.pipe("a", "get", 0, "")
	a.put("r", "a", "2", 0)
	a.pipe("a", "get", 0, "a=12@0")
	expectError(t, a.in.TryPipe(textRecord{Key: "a", Value: "all"}), "call Materialize")
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want %q", err, want)
	}
}

func TestProcessorRepartitionsForTables(t *testing.T) {
	config := streamstest.DriverConfig{Partitions: map[string]int32{"in": 2, "l": 5, "r": 5}}
	a := newTextApp(t, config, func(t *streams.Topology, s textStream) textStream {
		s = streams.SelectKey(s, func(_, value string) string { return value })
		return reading(s, rowsOf(t, "l"), rowsOf(t, "r"))
	})
	for _, key := range strings.Split("abcdefgh", "") {
		a.put("l", key, "left", 0)
		a.put("r", key, "right", 0)
		a.pipe("other", key, 0, fmt.Sprintf("%s=left@0 %[1]s=right@0", key))
	}
}

func TestGlobalTableNeedsNoRepartition(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	global := streams.FromGlobalTable(topology, "rows", "rows", text, text)
	for _, topic := range []string{"a", "b"} {
		in := streams.From(topology, topic, text, text)
		reading(streams.SelectKey(in, func(_, value string) string { return value }), global)
	}
	g, err := graph.Of(topology).Build()
	if err != nil || len(g.Topics) != 2 || len(g.Subtopologies) != 2 {
		t.Errorf("got %v and %v", g, err)
	}
}

func TestProcessorChecksCopartitioning(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	reading(streams.From(topology, "in", text, text), rowsOf(topology, "rows"))
	g, _ := graph.Of(topology).Build()
	_, err := g.Resolve(graph.Partitions{"in": 2, "rows": 3})
	expectError(t, err, "must be co-partitioned")
}

func TestMisusedTables(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	streams.Process(streams.From(topology, "in", text, text), "p", textProcessor{
		OnRecord: ignoreRecord,
		Stores: []streams.AnyStore{
			streams.FromTable(topology, "numbers", "numbers", streams.Int64, text),
			rowsOf(streams.NewTopology("other"), "foreign"), textTable(nil),
		},
	})
	expectInvalid(t, topology, `the table of store "numbers" does not have the input's key type`)
	expectInvalid(t, topology, `store "foreign" belongs to another topology`)
	expectInvalid(t, topology, "a store is nil")

	build := func(t *streams.Topology, s textStream) textStream {
		rows := rowsOf(t, "rows")
		return streams.Process(s, "p", textProcessor{
			OnRecord: func(c textContext, r textRecord) error {
				rows.Get(c, r.Key)
				return nil
			},
		})
	}
	a := newTextApp(t, streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}, build)
	expectError(t, a.in.TryPipe(textRecord{}), "missing from Processor.Stores")
}

func TestUpgradeAddsTableToProcessor(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, func(t *streams.Topology, s textStream) textStream {
		rowsOf(t, "rows")
		return reading(s)
	})
	a.put("rows", "a", "1", 0)
	topology, text := streams.NewTopology("app"), streams.String
	reading(streams.From(topology, "in", text, text), rowsOf(topology, "rows")).To("out", text, text)
	a.Upgrade(topology)
	a.pipe("a", "get", 0, "a=1@0")
}
