package streamstest_test

import (
	"fmt"
	"time"

	"odradek/streams"
)

const ms = time.Millisecond

var windows = map[string]streams.Windows{
	"tumbling": streams.TumblingWindows(10 * ms),
	"hopping":  streams.HoppingWindows(15*ms, 10*ms),
	"sliding":  streams.SlidingWindows(10 * ms),
	"session":  streams.SessionWindows(5 * ms),
}

func (c cases) addWindows() {
	for kind, w := range windows {
		for _, grace := range []time.Duration{0, 15} {
			c.addFolds(kind, fmt.Sprintf("-grace%d", grace), w.Grace(grace*ms))
			c.addFolds(kind, fmt.Sprintf("-grace%d-close", grace), w.Grace(grace*ms).EmitOnClose())
		}
		w = w.Grace(5 * ms)
		c[kind+"-rekeyed"] = func(s sources) *stream {
			grouped := streams.GroupBy(s.nullable("in"), "g", withNull(keyOf), text, nullable)
			return updates(streams.WindowedBy(grouped, w.EmitOnClose()).Reduce("t", concatNullable))
		}
		c[kind+"-regrouped"] = func(s sources) *stream {
			t := streams.WindowedBy(s.nullable("in").GroupByKey(), w).Reduce("t", concatNullable)
			by := func(k streams.Windowed[string], v *string) (string, string) { return k.Key, *v }
			return updates(streams.GroupTableBy(t, "g", by, text, text).Count("counts"))
		}
	}
}

func (c cases) addFolds(kind, suffix string, w streams.Windows) {
	c[kind+"-count"+suffix] = func(s sources) *stream {
		in := s.nullable("in")
		if kind != "sliding" { // see the difference "counted-delete"
			in = streams.MapValues(in, func(value *string) *string { return new(orZero(value)) })
		}
		return updates(streams.WindowedBy(in.GroupByKey(), w).Count("t"))
	}
	c[kind+"-reduce"+suffix] = func(s sources) *stream {
		return updates(streams.WindowedBy(s.nullable("in").GroupByKey(), w).Reduce("t", concatNullable))
	}
	c[kind+"-aggregate"+suffix] = func(s sources) *stream {
		in := streams.WindowedBy(s.nullable("in").GroupByKey(), w)
		add := func(key string, value *string, all string) string { return add(key, orZero(value), all) }
		if kind == "session" {
			merge := func(_, a, b string) string { return a + b }
			return updates(streams.AggregateSessions(in, "t", initial, add, merge, text))
		}
		return updates(streams.AggregateWindows(in, "t", initial, add, text))
	}
}
