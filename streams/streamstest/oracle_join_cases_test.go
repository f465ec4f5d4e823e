package streamstest_test

import (
	"cmp"
	"fmt"
	"time"

	"odradek/streams"
)

func (c cases) addJoins() {
	for _, kind := range []string{"inner", "left", "outer"} {
		c.addStreamJoins(kind)
	}
	c.addLookups("inner")
	c.addLookups("left")
	global := func(s sources) *streams.GlobalTable[*string, string] {
		return streams.FromGlobalTable(s.topology, "r", "r", nullable, text)
	}
	c["global-inner"] = func(s sources) *stream {
		return streams.JoinGlobal(s.stream("l").DropDeletes(), global(s), keyOrNull, pair)
	}
	c["global-left"] = func(s sources) *stream {
		return streams.LeftJoinGlobal(s.stream("l").DropDeletes(), global(s), keyOrNull, pair)
	}
}

func (c cases) addStreamJoins(kind string) {
	name := "join-" + kind
	shapes := [][3]time.Duration{
		{10, 10, 0}, {0, 10, 0}, {15, 5, 5}, {5, 15, 15}, {0, 0, 5}, {15, -5, 5},
	}
	for _, w := range shapes {
		window := streams.JoinWindows{Before: w[0] * ms, After: w[1] * ms, Grace: w[2] * ms}
		window.Grace = cmp.Or(window.Grace, streams.NoGrace)
		suffix := fmt.Sprintf("-before%d-after%d-grace%d", w[0], w[1], w[2])
		c[name+suffix] = func(s sources) *stream {
			return join(kind, s.stream("l"), s.stream("r"), window)
		}
	}
	window := streams.JoinWindows{Before: 5 * ms, After: 10 * ms, Grace: 5 * ms}
	c[name+"-filtered"] = func(s sources) *stream {
		return join(kind, s.stream("l").Filter(keep), lower(s.stream("r")), window)
	}
	c[name+"-rekeyed"] = func(s sources) *stream {
		left := rekeyed(s.nullable("l"))
		return printed(join(kind, left, streams.From(s.topology, "r", nullable, text), window))
	}
	c[name+"-self"] = func(s sources) *stream {
		in := s.stream("in")
		return join(kind, in, in, window)
	}
	c[name+"-counted"] = func(s sources) *stream {
		joined := join(kind, s.stream("l"), s.stream("r"), window).GroupByKey()
		return updates(streams.WindowedBy(joined, windows["tumbling"].Grace(15*ms)).Count("t"))
	}
}

func rekeyed(in *streams.Stream[string, *string]) *streams.Stream[*string, *string] {
	return streams.SelectKey(in, withNull(keyOrNull)).WithCodecs(nullable, nullable)
}

func join[K, V any](
	kind string, left *streams.Stream[K, V], right *streams.Stream[K, string],
	window streams.JoinWindows,
) *streams.Stream[K, string] {
	switch kind {
	case "inner":
		return streams.Join(left, right, "join", window, pair)
	case "left":
		return streams.LeftJoin(left, right, "join", window, pair)
	}
	return streams.OuterJoin(left, right, "join", window, pair)
}

func (c cases) addLookups(kind string) {
	name := "lookup-" + kind
	c[name] = func(s sources) *stream { return lookup(kind, s.stream("l"), s.table("r")) }
	c[name+"-filtered"] = func(s sources) *stream {
		return lookup(kind, s.stream("l"), lowerTable(s.table("r").Filter(keep)))
	}
	c[name+"-rekeyed"] = func(s sources) *stream {
		left := rekeyed(s.nullable("l"))
		return printed(lookup(kind, left, streams.FromTable(s.topology, "r", "r", nullable, text)))
	}
	c[name+"-self"] = func(s sources) *stream {
		in := s.stream("in")
		return lookup(kind, in, reduced(in))
	}
}

func lookup[K, V any](
	kind string, left *streams.Stream[K, V], right *streams.Table[K, string],
) *streams.Stream[K, string] {
	left = left.DropDeletes() // see the difference "joined-delete"
	if kind == "inner" {
		return streams.JoinTable(left, right, "join", pair)
	}
	return streams.LeftJoinTable(left, right, "join", pair)
}
