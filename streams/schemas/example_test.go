package schemas_test

import (
	"context"
	"fmt"
	"log"

	"odradek/streams"
	"odradek/streams/schemas"
	"odradek/streams/streamstest"
)

type Order struct {
	Item     string `avro:"item"`
	Quantity int64  `avro:"quantity"`
}

const orderSchema = `{"type": "record", "name": "Order", "fields": [
	{"name": "item", "type": "string"},
	{"name": "quantity", "type": "long", "default": 1}]}`

type exampleT struct{}

func (exampleT) Helper()                           {}
func (exampleT) Fatalf(format string, args ...any) { log.Fatalf(format, args...) }

// The application reads the orders of an older producer, which have no quantity.
func Example() {
	registry := schemas.InMemory() // in production, schemas.Connect
	orders := schemas.Avro[Order](registry, "orders-value", orderSchema)
	totals := schemas.JSON[int64](registry, "totals-value", `{"type": "integer"}`)

	t := streams.NewTopology("totals")
	add := func(_ string, o Order, total int64) int64 { return total + o.Quantity }
	byCustomer := streams.From(t, "orders", streams.String, orders).GroupByKey()
	streams.Aggregate(byCustomer, "totals", nil, add, streams.Int64).
		ToStream().To("totals", streams.String, totals)

	older := schemas.Avro[map[string]any](registry, "orders-value",
		`{"type": "record", "name": "Order", "fields": [{"name": "item", "type": "string"}]}`)
	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	streamstest.Input(d, "orders", streams.String, older).Pipe("ann", map[string]any{"item": "tea"})
	streamstest.Input(d, "orders", streams.String, orders).Pipe("ann", Order{"cake", 2})
	fmt.Println(streamstest.Output(d, "totals", streams.String, totals).ReadValues())
	// Output: [1 3]
}

func ExampleKey() {
	ctx, registry := context.Background(), schemas.InMemory()
	codec := schemas.Avro[string](registry, "orders-key", `"string"`)
	id, err := codec.Register(ctx) // in production, take the ID from the configuration
	if err != nil {
		log.Fatal(err)
	}
	keys, err := schemas.Key(ctx, codec, id)
	if err != nil {
		log.Fatal(err)
	}
	key, _ := keys.Append(nil, "ann")
	fmt.Printf("%q\n", key)
	// Output: "\x00\x00\x00\x00\x01\x06ann"
}
