package streamstest_test

import (
	"strings"
	"time"

	"odradek/streams"
)

func (c cases) addStreams() {
	c["stream-filter"] = func(s sources) *stream { return s.stream("in").Filter(keep) }
	c["stream-mapvalues"] = func(s sources) *stream { return lower(s.stream("in")) }
	c["stream-mapvalues-null"] = func(s sources) *stream {
		return printed(streams.MapValues(streams.From(s.topology, "in", text, nullable),
			func(value *string) *string {
				if value == nil {
					return nil
				}
				return orNull(*value)
			}))
	}
	c["stream-selectkey"] = func(s sources) *stream {
		return printed(streams.SelectKey(s.nullable("in"), withNull(keyOf)))
	}
	c["stream-map"] = func(s sources) *stream {
		return streams.Map(streams.From(s.topology, "in", text, nullable),
			func(key string, value *string) (string, string) { return orZero(value), key })
	}
	c["stream-flatmapvalues"] = func(s sources) *stream {
		return streams.FlatMapValues(s.stream("in"), expand)
	}
	c["stream-flatmap"] = func(s sources) *stream {
		type result = streams.KeyValue[string, string]
		in := streams.From(s.topology, "in", text, nullable)
		return streams.FlatMap(in, func(key string, value *string) (results []result) {
			for _, part := range expand(orZero(value)) {
				results = append(results, result{Key: part, Value: key})
			}
			return results
		})
	}
	c["stream-merge"] = func(s sources) *stream { return s.stream("l").Merge(lower(s.stream("r"))) }
	c["stream-repartition"] = func(s sources) *stream { return s.stream("in").Repartition("r", 0) }
	c["stream-eventtime"] = func(s sources) *stream {
		extract := func(_, value string) time.Time { return time.UnixMilli(int64(sumOfRunes(value))) }
		return streams.From(s.topology, "in", text, text, streams.EventTime(extract))
	}
	c["stream-fanout"] = func(s sources) *stream {
		in := s.stream("in")
		first := lower(in)
		return in.Filter(keep).Merge(first)
	}
	c["stream-branch"] = func(s sources) *stream {
		first, rest := s.nullable("in").Branch(func(key string, _ *string) bool { return key == "a" })
		second, _ := rest.Branch(withNull(keep))
		return printed(first).Merge(lower(printed(second)))
	}
}

func lower(in *stream) *stream { return streams.MapValues(in, strings.ToLower) }
