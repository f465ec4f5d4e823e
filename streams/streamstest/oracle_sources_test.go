package streamstest_test

import (
	"fmt"

	"odradek/streams"
)

type (
	stream = streams.Stream[string, string]
	table  = streams.Table[string, string]
)

var (
	text     = streams.String
	nullable = streams.Nullable(text)
)

// sources declares the input topics of a topology.
type sources struct{ topology *streams.Topology }

func (s sources) stream(topic string) *stream { return streams.From(s.topology, topic, text, text) }

func (s sources) table(topic string) *table {
	return streams.FromTable(s.topology, topic, topic, text, text)
}

// updates converts the updates of a table to text.
func updates[K, V any](t *streams.Table[K, V]) *stream { return printed(t.ToStream()) }

// printed converts keys and values to text. Null stays null.
func printed[K, V any](s *streams.Stream[K, V]) *stream {
	return streams.Process(s, "print", streams.Processor[K, V, string, string]{
		OnRecord: func(c *streams.Context[K, string, string], r streams.Record[K, V]) error {
			c.Forward(record{
				Key: show(r.Key), Value: show(r.Value), NullKey: r.NullKey, NullValue: r.NullValue,
				Time: r.Time, Headers: r.Headers,
			})
			return nil
		},
	})
}

func show(value any) string {
	switch v := value.(type) {
	case streams.Windowed[string]:
		return fmt.Sprintf("%s@%d-%d", v.Key, v.Start.UnixMilli(), v.End.UnixMilli())
	case *string:
		if v == nil {
			return "?"
		}
		return *v
	}
	return fmt.Sprint(value)
}
