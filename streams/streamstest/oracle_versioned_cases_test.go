package streamstest_test

import (
	"fmt"
	"time"

	"odradek/streams"
)

func (s sources) versioned(topic string, retention time.Duration) *table {
	return streams.FromTable(s.topology, topic, topic, text, text, streams.Versioned(retention))
}

func (c cases) addVersioned() {
	c["versioned-source"] = func(s sources) *stream { return s.versioned("in", 15*ms).ToStream() }
	c["versioned-filter"] = func(s sources) *stream {
		return s.versioned("in", 15*ms).Filter(keep).ToStream()
	}
	c["versioned-regroup"] = func(s sources) *stream {
		return changes(s.versioned("in", 15*ms).Filter(keep))
	}
	for _, kind := range []string{"inner", "left"} {
		c.addVersionedLookups(kind)
		c["versioned-foreign-"+kind] = func(s sources) *stream {
			return joinForeign(kind, s.versioned("l", 15*ms), s.versioned("r", 15*ms)).ToStream()
		}
	}
	for _, kind := range []string{"inner", "left", "outer"} {
		c["versioned-tablejoin-"+kind] = func(s sources) *stream {
			left, right := s.versioned("l", 15*ms), s.versioned("r", 15*ms).Filter(keep)
			return joinTables(kind, left, right).ToStream()
		}
	}
	c["versioned-tablejoin-mixed"] = func(s sources) *stream {
		return joinTables("outer", s.versioned("l", 15*ms), s.table("r")).ToStream()
	}
}

func (c cases) addVersionedLookups(kind string) {
	name := "versioned-lookup-" + kind
	for _, retention := range []time.Duration{0, 15, 100} {
		c[fmt.Sprintf("%s-retention%d", name, retention)] = func(s sources) *stream {
			return lookup(kind, s.stream("l"), s.versioned("r", retention*ms))
		}
	}
	c[name+"-filtered"] = func(s sources) *stream {
		return lookup(kind, s.stream("l"), lowerTable(s.versioned("r", 30*ms).Filter(keep)))
	}
	c[name+"-materialized"] = func(s sources) *stream {
		left := s.stream("l")
		right := s.stream("r").ToTable("r", streams.Versioned(30*ms)).Filter(keep)
		return lookup(kind, left, right.Materialize("t", streams.Versioned(15*ms)))
	}
}
