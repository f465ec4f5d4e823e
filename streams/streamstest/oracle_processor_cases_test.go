package streamstest_test

import (
	"fmt"
	"iter"
	"time"

	"odradek/streams"
)

type (
	context = streams.Context[string, string, string]
	store   = streams.Store[string, string]
)

func (c cases) addProcessors() {
	newStore := func(s sources) *store { return streams.NewStore(s.topology, "store", text, text) }
	c["process-context"] = func(s sources) *stream { return process(s, "in", newStore(s), locate) }
	c["process-store"] = func(s sources) *stream { return process(s, "in", newStore(s), swap) }
	c["process-shared"] = func(s sources) *stream {
		shared := newStore(s)
		return process(s, "l", shared, swap).Merge(process(s, "r", shared, scan))
	}
}

func process(s sources, topic string, state *store, f func(*context, *store, record)) *stream {
	type processor = streams.Processor[string, string, string, string]
	return streams.Process(s.stream(topic), topic, processor{
		Stores: []streams.AnyStore{state},
		OnRecord: func(c *context, in record) error {
			f(c, state, in)
			return nil
		},
	})
}

// locate emits two records. The first holds the input's topic, offset and stream time, with a later
// timestamp and an extra header. The second is the input itself.
func locate(c *context, _ *store, in record) {
	topic, _, offset := c.Source()
	out := in
	out.Value = fmt.Sprintf("%s:%d@%d", topic, offset, c.StreamTime().UnixMilli())
	out.NullValue = false
	out.Time = in.Time.Add(3 * time.Millisecond)
	out.Headers = append(out.Headers, streams.Header{Key: "h", Value: []byte(in.Value)})
	c.Forward(out)
	c.Forward(in)
}

// swap stores a value and emits the previous one.
func swap(c *context, state *store, in record) {
	previous, found := state.Get(c, in.Key)
	if in.NullValue {
		state.Delete(c, in.Key)
	} else {
		state.Put(c, in.Key, in.Value)
	}
	in.Value, in.NullValue = previous, !found
	c.Forward(in)
}

// scan emits the whole store, a prefix and a range.
func scan(c *context, state *store, in record) {
	in.Value = list(state.All(c)) + list(state.Prefix(c, "a")) + list(state.Range(c, "ab", "c"))
	in.NullValue = false
	c.Forward(in)
}

func list(entries iter.Seq2[string, string]) (all string) {
	for key, value := range entries {
		all += key + ":" + value + ","
	}
	return all + "|"
}
