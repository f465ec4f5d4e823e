package schemas_test

import (
	"fmt"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/apipb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/schemas"
)

// expect checks that err contains want, or is nil if want is empty.
func expect(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func second[T any](_ T, err error) error { return err }

func checkEncoding[T any](t *testing.T, codec streams.Codec[T], value T, want string) {
	t.Helper()
	data := suite.Must(codec.Append([]byte(">"), value))
	if want != "" && string(data) != ">"+want {
		t.Errorf("Append(%v) = %q, want %q", value, data, ">"+want)
	}
	for range 20 {
		if again := suite.Must(codec.Append([]byte(">"), value)); string(again) != string(data) {
			t.Fatalf("%v was encoded as %q and as %q", value, data, again)
		}
	}
	got := suite.Must(codec.Decode(data[1:]))
	clear(data) // detects a value that points into data
	if m, ok := any(got).(proto.Message); ok && !proto.Equal(m, any(value).(proto.Message)) ||
		!ok && !reflect.DeepEqual(got, value) {
		t.Errorf("decoded %v, want %v", got, value)
	}
}

func TestEncodings(t *testing.T) {
	r := schemas.InMemory()
	checkEncoding(t, schemas.Avro[Order](r, "a", orderSchema), Order{"x", 2},
		"\x00\x00\x00\x00\x01\x02x\x04")
	checkEncoding(t, schemas.Avro[[]byte](r, "b", `"bytes"`), []byte("raw"), "\x00\x00\x00\x00\x02raw")
	checkEncoding(t, schemas.JSON[[]int](r, "c", `{}`), []int{1}, "\x00\x00\x00\x00\x03[1]")
	checkEncoding(t, schemas.Protobuf[*wrapperspb.DoubleValue](r, "d"), wrapperspb.Double(0),
		"\x00\x00\x00\x00\x04\x00")
	checkEncoding(t, schemas.Protobuf[*wrapperspb.StringValue](r, "d"), wrapperspb.String("x"),
		"\x00\x00\x00\x00\x04\x02\x0e\x0a\x01x")
	checkEncoding(t, schemas.Protobuf[*apipb.Api](r, "e"), &apipb.Api{Name: "x"}, "")
	checkEncoding(t, schemas.Protobuf[*structpb.Struct](r, "f"),
		suite.Must(structpb.NewStruct(map[string]any{"a": 1, "b": "x", "c": nil})), "")
	checkEncoding(t, schemas.Avro[*Order](r, "a", orderSchema), &Order{"x", 2}, "")

	type rich struct {
		At     time.Time
		Price  *big.Rat `avro:",decimal(10,2)"`
		Flags  [2]byte
		Counts []map[string]map[string]float32
		Note   *string
		Tags   map[string]bool
	}
	counts := map[string]float32{"a": 1, "bb": 2, "c": 3}
	checkEncoding(t, schemas.Avro[rich](r, "g", ""), rich{time.UnixMilli(5).UTC(), big.NewRat(5, 4),
		[2]byte{1, 2}, []map[string]map[string]float32{{"x": counts, "y": counts}}, new("note"),
		map[string]bool{"a": true, "b": false, "c": true}}, "")
}

func record(fields ...string) string {
	return `{"type":"record","name":"Order","fields":[` + strings.Join(fields, ",") + `]}`
}

func TestWriterSchemas(t *testing.T) {
	r, subjects := schemas.InMemory(), 0
	subject := func() string { subjects++; return fmt.Sprint("s", subjects) }
	avro := func(text string, value any) []byte {
		return suite.Must(schemas.Avro[any](r, subject(), text).Append(nil, value))
	}
	const item = `{"name":"item","type":"string"}`
	orders := schemas.Avro[Order](r, "orders", orderSchema)
	newer := avro(record(`{"name":"quantity","type":"int"}`, `{"name":"z","type":"int"}`, item),
		map[string]any{"quantity": 3, "z": 9, "item": "x"})
	if got := suite.Must(orders.Decode(newer)); got != (Order{"x", 3}) {
		t.Errorf("got %v", got)
	}
	expect(t, second(orders.Decode(append(newer, 0))), "the value ends at byte")
	expect(t, second(orders.Decode(avro(record(), map[string]any{}))), "does not fit")
	expect(t, second(orders.Decode([]byte("{}"))), "magic byte")
	expect(t, second(orders.Decode([]byte{0, 0, 0, 9, 9})), "schema 2313")
	expect(t, second(orders.Append(nil, Order{Item: "\xff"})), "UTF-8")
	times := schemas.Avro[time.Time](r, "t",
		`["null",{"type":"long","logicalType":"timestamp-micros"}]`)
	millis := avro(`{"type":"long","logicalType":"timestamp-millis"}`, 1)
	expect(t, second(times.Decode(millis)), "timestamp-millis, not timestamp-micros")

	type line struct{ N int }
	lines := schemas.JSON[[]line](r, "lines",
		`{"items":{"properties":{"N":{"maximum":9,"default":7}},"required":["N"]}}`)
	lax := schemas.JSON[[]map[string]int](r, subject(), `{}`)
	got := suite.Must(lines.Decode(suite.Must(lax.Append(nil, []map[string]int{{}, {"N": 0}}))))
	if fmt.Sprint(got) != "[{7} {0}]" {
		t.Errorf("got %v", got)
	}
	expect(t, second(lines.Decode(suite.Must(lax.Append(nil, []map[string]int{{"N": 10}})))), "$[0].N")
	expect(t, second(lines.Append(nil, []line{{10}})), "$[0].N")
	expect(t, second(lines.Decode(newer)), "its type is AVRO, not JSON")

	stringCodec := schemas.Protobuf[*wrapperspb.StringValue](r, "p")
	text := suite.Must(stringCodec.Append(nil, wrapperspb.String("")))
	expect(t, second(schemas.Protobuf[*wrapperspb.BytesValue](r, "p").Decode(text)), "StringValue")
}

func TestReferences(t *testing.T) {
	r := schemas.InMemory().WithOutages(2)
	suite.Must(schemas.Avro[Order](r, "order", orderSchema).Register(t.Context()))
	baskets := schemas.Avro[[]Order](r, "basket", `{"type":"array","items":"Order"}`,
		schemas.Reference("Order", "order", 1))
	suite.Must(baskets.Register(t.Context()))
	data := suite.Must(baskets.Append(nil, []Order{{"x", 1}}))
	if string(data) != "\x00\x00\x00\x00\x02\x02\x02x\x02\x00" {
		t.Errorf("got %q", data)
	}
}

func TestMistakes(t *testing.T) {
	r := schemas.InMemory()
	orders := schemas.Avro[Order](r, "orders", orderSchema)
	for want, codec := range map[string]*schemas.Codec[Order]{
		"the registry is nil":   schemas.Avro[Order](nil, "s", orderSchema),
		"the subject is empty":  schemas.Avro[Order](r, "", orderSchema),
		"invalid Avro schema":   schemas.Avro[Order](r, "s", "order.avsc"),
		"must be a number":      schemas.JSON[Order](r, "s", `{"maximum":"1"}`),
		"invalid JSON":          schemas.JSON[Order](r, "s", ""),
		"has the field $.item,": schemas.Avro[Order](r, "s", record()),
		"has the field $.z, but schemas_test.Order does not": schemas.Avro[Order](r, "s",
			strings.Replace(orderSchema, "[", `[{"name":"z","type":"int"},`, 1)),
		"a codec is nil": nil,
	} {
		topology := streams.NewTopology("app")
		streams.From(topology, "in", streams.String, codec).To("out", streams.String, orders)
		expect(t, second(streams.NewApp(topology, streams.Config{})), want)
	}
	topology := streams.NewTopology("app")
	streams.From(topology, "in", streams.Nullable(orders), orders)
	expect(t, second(streams.NewApp(topology, streams.Config{})), "pin the ID with schemas.Key")
	expect(t, second(schemas.Protobuf[proto.Message](r, "s").Register(t.Context())), "generated")
}
