package streamstest_test

import (
	"strings"

	"odradek/streams"
)

func (c cases) addTables() {
	c.addTableSteps()
	c.addAggregations()
	c.addRegroupings()
	for _, kind := range []string{"inner", "left", "outer"} {
		c.addTableJoins(kind)
	}
	c.addForeignKeyJoins("inner")
	c.addForeignKeyJoins("left")
}

func (c cases) addTableSteps() {
	c["table-source"] = func(s sources) *stream { return s.table("in").ToStream() }
	c["table-filter"] = func(s sources) *stream { return s.table("in").Filter(keep).ToStream() }
	c["table-mapvalues"] = func(s sources) *stream { return lowerTable(s.table("in")).ToStream() }
	c["table-mapvalues-null"] = func(s sources) *stream {
		return updates(streams.MapTableValues(s.table("in"), orNull))
	}
	c["table-materialized"] = func(s sources) *stream {
		t := streams.MapTableValues(s.table("in"), orNull).WithCodec(nullable).Materialize("t")
		return changes(streams.MapTableValues(t, func(value *string) string { return *value }))
	}
	c["table-from-stream"] = func(s sources) *stream { return updates(s.stream("in").ToTable("t")) }
	c["table-from-rekeyed"] = func(s sources) *stream {
		return updates(streams.SelectKey(s.nullable("in"), withNull(keyOf)).ToTable("t"))
	}
}

func lowerTable(t *table) *table { return streams.MapTableValues(t, strings.ToLower) }

func (c cases) addAggregations() {
	c["group-count"] = func(s sources) *stream {
		return updates(s.stream("in").GroupByKey().Count("t"))
	}
	c["group-reduce"] = func(s sources) *stream { return reduced(s.stream("in")).ToStream() }
	c["group-aggregate"] = func(s sources) *stream {
		return streams.Aggregate(s.stream("in").GroupByKey(), "t", initial, add, text).ToStream()
	}
	c["group-aggregate-null"] = func(s sources) *stream {
		return updates(streams.Aggregate(s.stream("in").GroupByKey(), "t",
			func() *string { return new(initial()) },
			func(k, v string, a *string) *string { return orNull(add(k, v, *a)) }, nullable))
	}
	c["group-reduce-null"] = func(s sources) *stream {
		return updates(streams.From(s.topology, "in", text, nullable).GroupByKey().
			Reduce("t", func(a, v *string) *string { return orNull(*a + *v) }))
	}
	c["group-reduce-filter"] = func(s sources) *stream {
		return reduced(s.stream("in")).Filter(keep).ToStream()
	}
	c["group-wordcount"] = func(s sources) *stream {
		words := streams.FlatMapValues(s.stream("in"), expand)
		return updates(streams.GroupBy(words, "g", keyOf, text, text).Count("t"))
	}
	c["group-by-null"] = func(s sources) *stream {
		return updates(streams.GroupBy(s.stream("in"), "g", keyOrNull, nullable, text).Count("t"))
	}
}

func reduced(in *stream) *table { return in.GroupByKey().Reduce("reduced", concat) }

func (c cases) addRegroupings() {
	c["regroup-count"] = func(s sources) *stream {
		return updates(regroup(s.table("in")).Count("t"))
	}
	c["regroup-reduce"] = func(s sources) *stream {
		return regroup(s.table("in")).Reduce("t",
			func(a, v string) string { return change(a, "+", v) },
			func(a, v string) string { return change(a, "-", v) }).ToStream()
	}
	c["regroup-aggregate"] = func(s sources) *stream { return changes(s.table("in")) }
	c["regroup-null"] = func(s sources) *stream {
		by := func(k, v string) (*string, *string) { return keyOrNull(k, v), orNull(v) }
		return updates(streams.GroupTableBy(s.table("in"), "g", by, nullable, nullable).Count("t"))
	}
	c["regroup-after-filter"] = func(s sources) *stream {
		return changes(lowerTable(s.table("in").Filter(keep)))
	}
	c["regroup-after-reduce"] = func(s sources) *stream {
		return updates(regroup(reduced(s.stream("in"))).Count("t"))
	}
	c["regroup-after-foreign"] = func(s sources) *stream {
		return changes(joinForeign("inner", s.table("l"), s.table("r")))
	}
}

func regroup(t *table) *streams.GroupedTable[string, string] {
	by := func(k, v string) (string, string) { return keyOf(k, v), v }
	return streams.GroupTableBy(t, "g", by, text, text)
}

// changes returns a stream that exposes the old and new values that t passes to later steps.
func changes(t *table) *stream {
	return streams.AggregateTable(regroup(t), "changes", initial,
		func(_, v, a string) string { return change(a, "+", v) },
		func(_, v, a string) string { return change(a, "-", v) }, text).ToStream()
}

func (c cases) addTableJoins(kind string) {
	name := "tablejoin-" + kind
	plain := func(s sources) *table { return joinTables(kind, s.table("l"), s.table("r")) }
	c[name] = func(s sources) *stream { return plain(s).ToStream() }
	c[name+"-filtered"] = func(s sources) *stream {
		left, right := s.table("l").Filter(keep), lowerTable(s.table("r")).Filter(keep)
		return joinTables(kind, left, right).ToStream()
	}
	c[name+"-three"] = func(s sources) *stream {
		return joinTables(kind, plain(s), s.table("x")).ToStream()
	}
	c[name+"-self"] = func(s sources) *stream {
		in := s.table("in")
		return joinTables(kind, in, in.Filter(keep)).ToStream()
	}
	c["regroup-after-"+kind] = func(s sources) *stream { return changes(plain(s)) }
}

func joinTables(kind string, left, right *table) *table {
	switch kind {
	case "inner":
		return streams.JoinTables(left, right, pair)
	case "left":
		return streams.LeftJoinTables(left, right, pair)
	}
	return streams.OuterJoinTables(left, right, pair)
}

func (c cases) addForeignKeyJoins(kind string) {
	name := "foreign-" + kind
	c[name] = func(s sources) *stream {
		return joinForeign(kind, s.table("l"), s.table("r")).ToStream()
	}
	c[name+"-filtered"] = func(s sources) *stream {
		left, right := s.table("l").Filter(keep), lowerTable(s.table("r")).Filter(keep)
		return joinForeign(kind, left, right).ToStream()
	}
	c[name+"-self"] = func(s sources) *stream {
		in := s.table("in")
		return joinForeign(kind, in, in).ToStream()
	}
	c[name+"-stale"] = func(s sources) *stream {
		left := streams.FlatMapValues(s.stream("l"), expand).ToTable("t")
		return joinForeign(kind, left, s.table("r")).ToStream()
	}
}

func joinForeign(kind string, left, right *table) *table {
	key := func(k, v string) (string, bool) { return keyOf(k, v), keyOrNull(k, v) != nil }
	if kind == "inner" {
		return streams.JoinForeignKey(left, right, "joined", key, pair, text)
	}
	return streams.LeftJoinForeignKey(left, right, "joined", key, pair, text)
}
