package streams_test

import (
	"crypto/md5"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams"
	"odradek/streams/internal/graph"
)

type version = func(*streams.Topology)

func input(t *streams.Topology, topic string) *streams.Stream[string, string] {
	return streams.From(t, topic, streams.String, streams.String)
}

func counted(topic, store string, options ...streams.StoreOption) version {
	return func(t *streams.Topology) { input(t, topic).GroupByKey().Count(store, options...) }
}

func windowed(w streams.Windows) version {
	return func(t *streams.Topology) { streams.WindowedBy(input(t, "a").GroupByKey(), w).Count("w") }
}

func tabled[K, V any](key streams.Codec[K], value streams.Codec[V]) version {
	return func(t *streams.Topology) { streams.FromTable(t, "a", "table", key, value) }
}

func joined(left, right string, after time.Duration) version {
	return func(t *streams.Topology) {
		within := streams.JoinWindows{After: after, Grace: streams.NoGrace}
		streams.Join(input(t, left), input(t, right), "join", within,
			func(l, r string) string { return l + r })
	}
}

func regrouped(t *streams.Topology) { regroupedWith(t, streams.String) }

func regroupedWith[K comparable](t *streams.Topology, key streams.Codec[K]) {
	counts := streams.From(t, "a", key, streams.String).GroupByKey().Count("x").
		Filter(func(K, int64) bool { return true })
	streams.GroupTableBy(counts, "r", func(_ K, n int64) (int64, string) { return n, "" },
		streams.Int64, streams.String).Count("histogram")
}

func processed(t *streams.Topology) {
	streams.Process(input(t, "a"), "p", streams.Processor[string, string, string, string]{
		Stores: []streams.AnyStore{streams.NewStore(t, "x", streams.String, streams.Int64)},
		OnRecord: func(*streams.Context[string, string, string], streams.Record[string, string]) error {
			return nil
		}})
}

func keep(name string) version { return func(t *streams.Topology) { t.Keep(name, "why") } }

func all(parts ...version) version {
	return func(t *streams.Topology) {
		for _, part := range parts {
			part(t)
		}
	}
}

type (
	narrow  struct{ ID int32 }
	renamed struct {
		Number int64 `json:"ID"`
	}
	wide        struct{ ID, Shop int32 }
	other       struct{ Number int32 }
	list[T any] struct{ Items []*T }
	extended    struct {
		narrow
		Note string
	}
)

// TestClassesOfChange covers the changes that the comment of ErrIncompatible lists. The result is
// "rolling", "exclusive: ..." or "conflict: ...".
func TestClassesOfChange(t *testing.T) {
	const minute = time.Minute
	text, tumbling := streams.String, streams.TumblingWindows(minute).Grace(0)
	through := func(t *streams.Topology) { input(t, "a").Repartition("r", 0).GroupByKey().Count("x") }
	checkChanges(t, []change{
		{"reordered", all(counted("a", "x"), counted("b", "y")),
			all(counted("b", "y"), counted("a", "x")), "rolling"},
		{"new store", counted("a", "x"), all(counted("a", "x"), counted("b", "y")), "rolling"},
		{"TTL", counted("a", "x"), counted("a", "x", streams.TTL(minute)), "rolling"},
		{"grace", windowed(tumbling), windowed(tumbling.Grace(minute)), "rolling"},
		{"same key encoding", tabled(streams.JSON[narrow](), text),
			tabled(streams.Nullable(streams.JSON[renamed]()), streams.Bytes), "rolling"},
		{"key field", tabled(streams.JSON[narrow](), text), tabled(streams.JSON[wide](), text),
			"key codec JSON {ID:integer} -> JSON {ID:integer Shop:integer}"},
		{"key codec", tabled(streams.Int64, text), tabled(streams.Decimal, text), `Keep("table"`},
		{"value codec", tabled(text, streams.Int64), tabled(text, text), "value codec Int64 -> bytes"},
		{"kept codec", tabled(streams.Decimal, text), all(tabled(text, text), keep("table")), "rolling"},
		{"window size", windowed(tumbling),
			all(windowed(streams.TumblingWindows(2*minute).Grace(0)), keep("w")),
			"conflict: window size 1m0s -> 2m0s"},
		{"kind", windowed(tumbling), counted("a", "w"), "kind time windows -> key-value"},
		{"emission", windowed(tumbling.EmitOnClose()), windowed(tumbling), "emit on close -> on update"},
		{"join window", joined("a", "b", minute), joined("a", "b", 2*minute), "after 1m0s -> 2m0s"},
		{"swapped sides", joined("a", "b", minute), joined("b", "a", minute),
			`left input ["a"] -> ["b"]`},
		{"swapped stores", all(counted("a", "x"), counted("b", "y")),
			all(counted("a", "y"), counted("b", "x")), `conflict: input ["a"] -> ["b"]`},
		{"swapped and renamed", all(counted("a", "x"), counted("b", "y")),
			all(counted("a", "y"), counted("b", "x"),
				func(t *streams.Topology) { t.RenameStore("x", "y"); t.RenameStore("y", "x") }), "rolling"},
		{"added repartition", counted("a", "x"), through, "keys may belong to other partitions"},
		{"kept across a repartition", counted("a", "x"), all(through, keep("x")), "is split"},
		{"new join", all(counted("a", "x"), counted("b", "y")), func(t *streams.Topology) {
			streams.JoinTables(input(t, "a").GroupByKey().Count("x"),
				input(t, "b").GroupByKey().Count("y"), func(x, y int64) int64 { return x + y })
		}, "exclusive: the subtopology"},
		{"count to processor", counted("a", "x"), processed, "writer aggregation -> processor"},
		{"regrouped table", counted("a", "x"), regrouped, `the rows that store "x" already has`},
		{"regrouped and kept", counted("a", "x"), all(regrouped, keep("histogram")), "rolling"},
		{"discard below a regrouping", regrouped, func(t *streams.Topology) {
			regroupedWith(t, streams.Decimal)
			t.DiscardStore("x", "why")
		}, `DiscardStore("histogram"`},
		{"regrouped new table", counted("b", "y"), all(counted("b", "y"), regrouped), "rolling"},
		{"another application", func(t *streams.Topology) { input(t, "a") },
			func(t *streams.Topology) { input(t, "b") }, "two applications may be using one ID"},
	})
}

func TestChangesOfJSONValues(t *testing.T) {
	text := streams.String
	checkChanges(t, []change{
		{"value field", tabled(text, streams.JSON[narrow]()), tabled(text, streams.JSON[wide]()),
			"rolling"},
		{"removed field", tabled(text, streams.JSON[wide]()), tabled(text, streams.JSON[renamed]()),
			"rolling"},
		{"embedded field", tabled(text, streams.JSON[narrow]()), tabled(text, streams.JSON[extended]()),
			"rolling"},
		{"renamed field", tabled(text, streams.JSON[narrow]()),
			tabled(text, streams.Nullable(streams.JSON[other]())), `fields ["id"] -> ["number"]`},
		{"renamed inner field", tabled(text, streams.JSON[list[narrow]]()),
			tabled(text, streams.JSON[list[other]]()), `["items.id"] -> ["items.number"]`},
		{"kept field", tabled(text, streams.JSON[narrow]()),
			all(tabled(text, streams.JSON[other]()), keep("table")), "rolling"},
	})
}

type change struct {
	name     string
	from, to version
	want     string
}

func checkChanges(t *testing.T, changes []change) {
	for _, c := range changes {
		first := reconcile(t, &manifest.Manifest{}, c.from)
		got, plan := "rolling", reconcile(t, first.Next, c.to)
		if plan.Err != nil {
			conflict := plan.Err.(*manifest.ConflictError).Conflicts[0]
			got = "conflict: " + conflict.Difference + "; " + strings.Join(conflict.Choices, "; ")
		} else if plan.Exclusive != "" {
			got = "exclusive: " + plan.Exclusive
		}
		if !strings.Contains(got, c.want) || (got == "rolling") != (c.want == "rolling") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// reconcile deploys a version on a cluster in which every topic has one partition. The state of
// the last version has data.
func reconcile(t *testing.T, last *manifest.Manifest, v version) manifest.Plan {
	topology := streams.NewTopology("app")
	v(topology)
	g, err := graph.Of(topology).Build()
	if err != nil {
		t.Fatal(err)
	}
	instance := manifest.Instance{
		Application: "app", Topology: g.Describe(), Declarations: g.Declarations, Deploys: true}
	c := manifest.Cluster{Topics: map[string]gateway.Topic{}, Needs: map[string]manifest.Need{},
		StartOffsets: func(string, string) []int64 { return nil },
		HasData:      func(topic string) bool { _, ok := last.Topology.State(topic); return ok }}
	for _, names := range append(instance.Topology.Subtopologies, last.Topology.Subtopologies...) {
		for _, name := range names {
			c.Topics[name] = gateway.Topic{Name: name, ID: md5.Sum([]byte(name)), Partitions: 1}
			c.Needs[name] = manifest.Need{Partitions: 1, Keyed: 1}
		}
	}
	return manifest.Reconcile(last, instance, c)
}

func TestMistakesInChanges(t *testing.T) {
	pattern := func(p string) version {
		return func(t *streams.Topology) { streams.FromPattern(t, p, streams.String, streams.String) }
	}
	for want, v := range map[string]version{
		`nothing to rename to "old"`: func(t *streams.Topology) { t.RenameStore("x", "old") },
		"would share topic": all(counted("b", "y"),
			func(t *streams.Topology) { t.RenameStore("x", "y") }),
		"is already renamed": func(t *streams.Topology) {
			t.RenameStore("u", "x")
			t.RenameStore("v", "x")
		},
		"pass a name and a reason": func(t *streams.Topology) { t.DiscardStore("x", "") },
		`"b" is not an input`:      func(t *streams.Topology) { t.StartAtLatest("b") },
		"is before 1970":           func(t *streams.Topology) { t.StartAtTime(time.Time{}) },
		"invalid topic pattern":    pattern("*"),
		`matches topic "a"`:        pattern("a|b"),
		"holds the application's":  func(t *streams.Topology) { input(t, "app-streams-manifest") },
	} {
		topology := streams.NewTopology("app")
		all(counted("a", "x"), v)(topology)
		if err := topology.Err(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
