package streamstest_test

import (
	"cmp"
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

// nullable is stream for callbacks that receive null values, as all do in Java.
func (s sources) nullable(topic string) *streams.Stream[string, *string] {
	return streams.From(s.topology, topic, text, nullable)
}

// withNull adapts a callback to nullable values.
func withNull[T any](f func(key, value string) T) func(string, *string) T {
	return func(key string, value *string) T { return f(key, orZero(value)) }
}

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
	case **string:
		return show(*cmp.Or(v, new(*string)))
	}
	return fmt.Sprint(value)
}
