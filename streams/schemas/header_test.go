package schemas_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/serde"
	"odradek/streams"
	"odradek/streams/schemas"
	"odradek/streams/streamstest"
)

type rawRecord = streams.Record[[]byte, []byte]

// withIDInHeader returns a record whose value has its prefix in a header.
func withIDInHeader(key string, value []byte) rawRecord {
	return rawRecord{Key: []byte(key), Value: value[5:], Headers: []streams.Header{
		{Key: "__value_schema_id", Value: []byte("replaced")}, {Key: "trace"},
		{Key: "__value_schema_id", Value: value[:5]}}}
}

func TestIDsInHeaders(t *testing.T) {
	r := schemas.InMemory()
	orders := schemas.Avro[Order](r, "orders", orderSchema)
	texts := schemas.JSON[string](r, "texts", `{}`)
	topology := func() *streams.Topology {
		t := streams.NewTopology("app")
		rows := streams.FromGlobalTable(t, "rows", "rows", streams.String, orders)
		joined := streams.JoinGlobal(streams.From(t, "in", streams.String, streams.Nullable(orders)),
			rows, func(k string, _ *Order) string { return k },
			func(o *Order, row Order) string { return fmt.Sprint(*o, row) })
		joined.To("plain", streams.String, streams.String)
		streams.From(t, "raw", streams.String, streams.String).To("texts", streams.String, texts)
		return t
	}
	// The payload of this order begins with a zero byte, like a prefix.
	record := withIDInHeader("a", suite.Must(orders.Append(nil, Order{"", 1 << 40})))
	row := withIDInHeader("a", suite.Must(orders.Append(nil, Order{"tea", 2})))
	streamstest.Simulate(t, streamstest.Simulation{
		Topology: topology, Seeds: 1,
		Input: func(run *streamstest.Run) {
			streamstest.Produce(run, "rows", streams.Bytes, streams.Bytes, row)
			streamstest.Produce(run, "in", streams.Bytes, streams.Bytes, record)
			streamstest.Produce(run, "raw", streams.Bytes, streams.Bytes, row)
		},
	})

	d := streamstest.NewDriver(t, topology(), streamstest.DriverConfig{})
	expect(t, streamstest.Input(d, "rows", streams.Bytes, streams.Bytes).TryPipe(row), "")
	expect(t, streamstest.Input(d, "in", streams.Bytes, streams.Bytes).TryPipe(record), "")
	expect(t, streamstest.Input(d, "raw", streams.Bytes, streams.Bytes).TryPipe(row), "")
	got := slices.Concat(streamstest.Output(d, "plain", streams.String, streams.String).Read(),
		streamstest.Output(d, "texts", streams.String, texts).Read())
	for i, want := range []string{"{ 1099511627776} {tea 2}", string(row.Value)} {
		if got[i].Value != want || len(got[i].Headers) != 1 || got[i].Headers[0].Key != "trace" {
			t.Errorf("got %v, want %q with only the header trace", got[i], want)
		}
	}
}

func TestKeyIDInHeader(t *testing.T) {
	r := schemas.InMemory()
	key := suite.Must(stringKeys(r, 1, false).Append(nil, "a"))
	record := rawRecord{Key: key[5:], Value: []byte{},
		Headers: []streams.Header{{Key: "__key_schema_id", Value: key[:5]}}}
	d := streamstest.NewDriver(t, counting(stringKeys(r, 1, false)), skipping)
	expect(t, streamstest.Input(d, "in", streams.Bytes, streams.Bytes).TryPipe(record), "MixedKeys")

	d = streamstest.NewDriver(t, counting(stringKeys(r, 1, true)), skipping)
	in := streamstest.Input(d, "in", streams.Bytes, streams.Bytes)
	in.Pipe(key, []byte{})
	expect(t, in.TryPipe(record), "")
	got := streamstest.Output(d, "out", stringKeys(r, 1, false), streams.Int64).ReadValues()
	if !slices.Equal(got, []int64{1, 2}) {
		t.Errorf("got %v", got)
	}
}

func TestMirroredIDsAreVerified(t *testing.T) {
	texts := schemas.Avro[string](schemas.InMemory(), "texts", `"string"`)
	data := suite.Must(texts.Append(nil, "a"))
	keys := suite.Must(schemas.Key(background, texts, 1))
	pipe := func(topic string, record rawRecord) error {
		app := streams.NewTopology("app")
		streams.From(app, "in", keys, texts).To("out", keys, texts)
		windows := streams.TimeWindowed(keys, time.Hour)
		streams.From(app, "windows", windows, texts).To("windows-out", windows, texts)
		streams.FromGlobalTable(app, "rows", "rows", keys, texts)
		d := streamstest.NewDriver(t, app, skipping)
		return streamstest.Input(d, topic, streams.Bytes, streams.Bytes).TryPipe(record)
	}
	for _, c := range []struct {
		topic string
		isKey bool
		key   []byte
	}{
		{"in", false, data}, {"in", true, data}, {"rows", true, data},
		{"windows", true, slices.Concat(data, make([]byte, 8))},
	} {
		mirrored := func(text string, described []byte) rawRecord {
			origin := serde.Origin{Context: ".east",
				Fingerprint: serde.FingerprintOf(schema.Source{Type: schema.Avro, Text: text})}
			return rawRecord{Key: c.key, Value: data, Headers: []streams.Header{
				{Key: serde.OriginHeader(c.isKey), Value: origin.Append(nil, described, nil)}}}
		}
		expect(t, pipe(c.topic, mirrored(`"string"`, c.key)), "")
		expect(t, pipe(c.topic, mirrored(`"bytes"`, c.key)), ".east")
		expect(t, pipe(c.topic, mirrored(`"bytes"`, []byte("other data"))), "")
	}
}
