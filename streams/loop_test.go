package streams_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/client/manifest"
	"odradek/streams"
	"odradek/streams/internal/graph"
)

type (
	stream = *streams.Stream[string, string]
	table  = *streams.Table[string, string]
	row    struct{ Text string }
	// private has a field that JSON loses.
	private struct{ _ string }
)

var text = streams.String

func from(t *streams.Topology, topic string) stream { return streams.From(t, topic, text, text) }
func rekey(s stream) stream {
	return streams.SelectKey(s, func(_, value string) string { return value })
}

func join(s stream, rows table, name string) stream {
	return streams.JoinTable(s, rows, name, func(v, _ string) string { return v })
}

func isShort(_, value string) bool { return len(value) < 3 }
func last(_, value string) string  { return value }
func parse(s stream) *streams.Stream[string, row] {
	return streams.MapValues(s, func(value string) row { return row{value} })
}

func detour(t *streams.Topology, in stream) (enriched, rest stream) {
	with, without := in.Branch(isShort)
	return rekey(join(rekey(with), from(t, "coupons").ToTable("coupons"), "check")), without
}

func branches(t *streams.Topology) {
	enriched, rest := detour(t, from(t, "orders"))
	enriched.Merge(rest).GroupByKey().Reduce("totals", last)
}

func payments(t *streams.Topology) {
	accounts := from(t, "accounts").ToTable("accounts")
	join(rekey(join(from(t, "payments"), accounts, "payer")), accounts, "payee")
}

func ownAggregate(t *streams.Topology) {
	in := from(t, "events")
	join(in, rekey(in).GroupByKey().Reduce("last", last), "join")
}

func parseAs[V any](s stream) *streams.Stream[string, V] {
	return streams.MapValues(s, func(string) (v V) { return v })
}

func count[V any](in *streams.Stream[string, V]) *streams.Table[string, int64] {
	key := func(key string, _ V) string { return key }
	return streams.GroupBy(in, "rows", key, text, streams.JSON[V]()).Count("counts")
}

func joinCount[V any](in *streams.Stream[string, V]) {
	streams.JoinTable(in, count(in), "join", func(V, int64) string { return "" })
}

func fromRows(t *streams.Topology) *streams.Stream[string, row] {
	return streams.From(t, "events", text, streams.JSON[row]())
}

func mapped[V any](in *streams.Stream[string, V]) *streams.Stream[string, V] {
	return streams.MapValues(in, func(v V) V { return v })
}

func mergeBranches[V any](in *streams.Stream[string, V]) {
	with, without := in.Branch(func(string, V) bool { return true })
	with.Repartition("detour", 0).Merge(without).GroupByKey().
		Reduce("totals", func(_, v V) V { return v })
}

func build(t *testing.T, define func(*streams.Topology)) *graph.Graph {
	t.Helper()
	topology := streams.NewTopology("app")
	define(topology)
	g, err := graph.Of(topology).Build()
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// splitTopics returns the names that the planner has chosen.
func splitTopics(g *graph.Graph) (names []string) {
	for _, s := range g.Describe().States {
		planned := strings.Contains(s.Name, "-direct") || strings.Contains(s.Name, "-for-")
		if planned && manifest.IsRepartition(s.Topic) {
			names = append(names, s.Name)
		}
	}
	return names
}

func TestLoops(t *testing.T) {
	for _, c := range []struct {
		name      string
		define    func(*streams.Topology)
		want      []string
		rejection string
	}{
		{name: "branches", define: branches, want: []string{"check-direct"}},
		{name: "payments", define: payments, want: []string{"accounts-for-payee"}},
		{name: "versioned table", want: []string{"rates-for-to"}, define: func(t *streams.Topology) {
			rates := from(t, "rates").ToTable("rates", streams.Versioned(time.Hour))
			join(rekey(join(from(t, "trades"), rates, "from")), rates, "to")
		}},
		{name: "own aggregate", define: ownAggregate, want: []string{"last-direct"}},
		{name: "three lookups", want: []string{"accounts-for-bank", "accounts-for-payee"},
			define: func(t *streams.Topology) {
				accounts := from(t, "accounts").ToTable("accounts").Coalesce().Filter(isShort)
				s := join(from(t, "payments"), accounts, "payer")
				join(rekey(join(rekey(s), accounts, "payee")), accounts, "bank")
			}},
		{name: "a table's updates join it", want: []string{"staff-for-manager"},
			define: func(t *streams.Topology) {
				staff := from(t, "staff").ToTable("staff")
				join(rekey(staff.ToStream()), staff, "manager")
			}},
		{name: "codec after the merge", want: []string{"check-direct"},
			define: func(t *streams.Topology) {
				enriched, rest := detour(t, streams.MapValues(from(t, "orders"), strings.ToUpper))
				key := func(_ string, r row) string { return r.Text }
				merged := parse(enriched).Merge(parse(rest))
				streams.GroupBy(merged, "rows", key, text, streams.JSON[row]()).
					Reduce("totals", func(_, r row) row { return r })
			}},
		{name: "a count needs no order", define: func(t *streams.Topology) {
			enriched, rest := detour(t, from(t, "orders"))
			enriched.Merge(rest).GroupByKey().Count("totals")
		}},
		{name: "given codec", want: []string{"rows-direct"}, define: func(t *streams.Topology) {
			joinCount(parseAs[private](from(t, "events")).WithCodecs(nil, streams.JSON[private]()))
		}},
		{name: "given codec before a branch", want: []string{"detour-direct"},
			define: func(t *streams.Topology) {
				mergeBranches(parseAs[private](from(t, "events")).WithCodecs(nil, streams.JSON[private]()))
			}},
		{name: "inherited JSON", want: []string{"detour-direct"},
			define: func(t *streams.Topology) { mergeBranches(mapped(fromRows(t))) }},
		{name: "JSON of GroupBy", want: []string{"rows-direct"}, define: func(t *streams.Topology) {
			joinCount(parseAs[struct {
				At   time.Time
				Rows map[string][]*row
			}](from(t, "events")))
		}},
		{name: "JSON changes types",
			rejection: "WithCodecs on the output of the MapValues at loop_test.go",
			define:    func(t *streams.Topology) { joinCount(parseAs[map[string]any](from(t, "events"))) }},
		{name: "no codec", rejection: "before the JoinTable at loop_test.go",
			define: func(t *streams.Topology) { joinCount(parseAs[private](from(t, "events"))) }},
		{name: "no codec, in arrival order", define: func(t *streams.Topology) {
			joinCount(parseAs[private](from(t, "events").ArrivalOrder()))
		}},
		{name: "no codec, accepted", define: func(t *streams.Topology) {
			joinCount(parseAs[private](from(t, "events")))
			t.PreferOrder()
		}},
		{name: "custom partitioner", rejection: "app-last-repartition",
			define: func(t *streams.Topology) {
				in := from(t, "events")
				join(in.AssumeCopartitioned(), rekey(in).GroupByKey().Reduce("last", last), "join")
			}},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := build(t, c.define)
			if diff := cmp.Diff(c.want, splitTopics(g)); diff != "" {
				t.Errorf("split topics (-want +got):\n%s\n%v", diff, g)
			}
			err := g.CheckLoops(&manifest.Topology{})
			if (err != nil) != (c.rejection != "") ||
				err != nil && !strings.Contains(err.Error(), c.rejection) {
				t.Errorf("CheckLoops = %v, want %q", err, c.rejection)
			}
		})
	}
}

func TestDeploymentKeepsItsPlan(t *testing.T) {
	for _, define := range []func(*streams.Topology){branches, payments, ownAggregate} {
		split := build(t, define)
		unsplit := split.Unsplit()
		if len(unsplit.Loops()) == 0 {
			t.Fatalf("no loop in\n%v", unsplit)
		}
		for _, deployed := range []*graph.Graph{split, unsplit} {
			described := deployed.Describe()
			for _, g := range []*graph.Graph{split, unsplit} {
				g = g.Continuing(&described)
				if diff := cmp.Diff(described, g.Describe()); diff != "" {
					t.Errorf("the deployment has changed (-want +got):\n%s", diff)
				}
				if err := g.CheckLoops(&described); err != nil {
					t.Error(err)
				}
			}
		}
	}
}

func TestEditKeepsSplitTopics(t *testing.T) {
	for name, versions := range map[string][2]func(*streams.Topology){
		"map": {
			func(t *streams.Topology) { joinCount(fromRows(t)) },
			func(t *streams.Topology) { joinCount(mapped(fromRows(t))) },
		},
		"arrival order": {payments, func(t *streams.Topology) {
			accounts := from(t, "accounts").ToTable("accounts")
			join(rekey(join(from(t, "payments").ArrivalOrder(), accounts, "payer")), accounts, "payee")
		}},
	} {
		deployed := build(t, versions[0]).Describe()
		next := build(t, versions[1]).Continuing(&deployed)
		if diff := cmp.Diff(deployed, next.Describe()); diff != "" {
			t.Errorf("%s: the deployment has changed (-want +got):\n%s", name, diff)
		}
	}
}

func TestEditCreatesLoopOfDeployedTopic(t *testing.T) {
	deployed := build(t, func(t *streams.Topology) { count(fromRows(t)) }).Describe()
	g := build(t, func(t *streams.Topology) { joinCount(fromRows(t)) }).Continuing(&deployed)
	if loops := g.Loops(); loops != nil {
		t.Errorf("the added join has the loops %v", loops)
	}

	deployed = g.Describe()
	g = build(t, func(t *streams.Topology) { joinCount(parseAs[private](from(t, "events"))) })
	if g.Continuing(&deployed).CheckLoops(&deployed) == nil {
		t.Error("an edit that drops the split topic is accepted")
	}
}

// Deployments and resets then keep the copy from diverging.
func TestCopyNeedsItsOriginal(t *testing.T) {
	described := build(t, payments).Describe()
	s, _ := described.State("app-accounts-for-payee-changelog")
	if !slices.Equal(s.Needs, []string{"app-accounts-changelog"}) {
		t.Errorf("the copy needs %v", s.Needs)
	}
}

// A copy would lack the rows that the table already has.
func TestDeployedTableIsNotCopied(t *testing.T) {
	deployed := build(t, func(t *streams.Topology) {
		join(from(t, "payments"), from(t, "accounts").ToTable("accounts"), "payer")
	}).Describe()
	g := build(t, payments).Continuing(&deployed)
	if names := splitTopics(g); names != nil || g.CheckLoops(&deployed) == nil {
		t.Errorf("the split topics are %v, and the loops %v are accepted", names, g.Loops())
	}
}

func TestWaitsOnlyIfAStepIsOrderSensitive(t *testing.T) {
	for _, c := range []struct {
		name  string
		step  func(stream) stream
		waits bool
	}{
		{"reduce", func(s stream) stream {
			return s.GroupByKey().Reduce("last", last).ToStream()
		}, false},
		{"expiry", func(s stream) stream {
			return s.GroupByKey().Reduce("last", last, streams.TTL(time.Hour)).ToStream()
		}, true},
	} {
		g := build(t, func(t *streams.Topology) { c.step(rekey(from(t, "a"))).Merge(from(t, "b")) })
		topic := func(name string) *graph.Topic {
			return g.Topics[slices.IndexFunc(g.Topics, func(t *graph.Topic) bool { return t.Name == name })]
		}
		if got := g.WaitsFor(topic("b"), topic("app-last-repartition")); got != c.waits {
			t.Errorf("%s: WaitsFor = %v", c.name, got)
		}
	}
}
