package schemas_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/schemas"
	"odradek/streams/streamstest"
)

var background = context.Background()

// noRetries would dead-letter a record at its first transient error.
var noRetries = streams.ErrorPolicy{DeadLetterTopic: "dead", RetryFor: -1}

// shop encodes and decodes in sources, sinks, stores, repartition topics and each kind of join.
// Each place has its own codec, and so its own outage.
func shop(r *schemas.Registry) *streams.Topology {
	t, keys := streams.NewTopology("shop"), stringKeys(r, 1, false)
	codec := func() streams.Codec[Order] { return schemas.Avro[Order](r, "orders", orderSchema) }
	sum := func(a, b Order) Order { return Order{a.Item, a.Quantity + b.Quantity} }
	left := func(o Order, _ *Order) Order { return o }
	item := func(_ string, o Order) string { return o.Item }
	orders := streams.From(t, "orders", keys, codec())
	items := streams.FromTable(t, "items", "items", keys, codec())
	prices := streams.FromGlobalTable(t, "prices", "prices", keys, codec())

	streams.LeftJoinGlobal(orders, prices, item, left).To("priced", keys, codec())
	totals := streams.GroupBy(orders, "by-item", item, keys, codec()).Reduce("totals", sum)
	totals.Coalesce().ToStream().To("totals", keys, codec())
	streams.LeftJoinForeignKey(totals, items, "stock",
		func(k string, _ Order) (string, bool) { return k, true }, left, codec()).
		ToStream().To("stock", keys, codec())
	streams.Join(orders.WithCodecs(nil, codec()), orders.WithCodecs(nil, codec()), "pairs",
		streams.JoinWindows{Before: time.Millisecond, After: time.Millisecond, Grace: streams.NoGrace},
		sum).
		To("pairs", keys, codec())
	return t
}

func TestOutagesUnderFaults(t *testing.T) {
	suite.LongOnly(t)
	const count = 60
	r := schemas.InMemory()
	keys, orders := stringKeys(r, 1, false), schemas.Avro[Order](r, "orders", orderSchema)
	older := schemas.Avro[map[string]any](r, "orders", record(`{"name":"item","type":"string"}`))
	suite.Must(older.Register(background))
	suite.Must(orders.Register(background))
	simulation := streamstest.Simulation{
		Topology: func() *streams.Topology { return shop(r.WithOutages(2)) },
		OnError:  noRetries, Seeds: 8,
		Input: func(run *streamstest.Run) {
			for i := range count {
				item := fmt.Sprint("item", run.Rand.IntN(5))
				streamstest.Produce(run, []string{"items", "prices"}[i%2], keys, orders,
					streams.Record[string, Order]{Key: item, Value: Order{item, 9}})
				streamstest.Produce(run, "orders", keys, older, streams.Record[string, map[string]any]{
					Key: fmt.Sprint(i), Value: map[string]any{"item": item}})
			}
		},
		Check: func(run *streamstest.Run) error {
			totals, total := map[string]int64{}, int64(0)
			for _, update := range streamstest.Consume(run, "totals", keys, orders) {
				total += update.Value.Quantity - totals[update.Key]
				totals[update.Key] = update.Value.Quantity
			}
			priced := streamstest.Consume(run, "priced", keys, orders)
			if dead := streamstest.Consume(run, "dead", streams.Bytes, streams.Bytes); total != count ||
				len(priced) != count || len(dead) > 0 {
				return fmt.Errorf("%d counted, %d priced, %d dead letters", total, len(priced), len(dead))
			}
			return nil
		},
	}
	reports := streamstest.Simulate(t, simulation)
	simulation.Seeds = 1
	if again := streamstest.Simulate(t, simulation); again[0].Hash != reports[0].Hash {
		t.Error("the same seed gave another run")
	}
}

func TestDeadLetterOfAnUpdateWaitsForItsValue(t *testing.T) {
	r := schemas.InMemory()
	orders := schemas.Avro[Order](r, "orders", orderSchema)
	topology := streams.NewTopology("app")
	items := streams.FromTable(topology, "in", "in", streams.String, streams.String)
	view := streams.MapTableValues(items, func(item string) Order { return Order{item, 1} })
	updates := view.WithCodec(schemas.Avro[Order](r.WithOutages(3), "orders", orderSchema)).Coalesce()
	streams.TryMapValues(updates.ToStream(), func(Order) (int, error) { return 0, errors.New("bad") })
	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{OnError: noRetries})
	streamstest.Input(d, "in", streams.String, streams.String).Pipe("k", "tea")
	got := streamstest.Output(d, "dead", streams.String, orders).ReadValues()
	if !slices.Equal(got, []Order{{"tea", 1}}) {
		t.Errorf("got %v", got)
	}
}

func TestWrongRegistryStops(t *testing.T) {
	data := suite.Must(schemas.Avro[Order](schemas.InMemory(), "s", "").Append(nil, Order{"tea", 1}))
	for want, register := range map[string]func(*schemas.Registry){
		"not found":    func(*schemas.Registry) {},
		"does not fit": func(r *schemas.Registry) { stringKeys(r, 1, false) },
		"indexes": func(r *schemas.Registry) {
			suite.Must(schemas.Protobuf[*emptypb.Empty](r, "s").Register(background))
		},
	} {
		r, topology := schemas.InMemory(), streams.NewTopology("app")
		register(r)
		streams.From(topology, "in", streams.String, schemas.Avro[Order](r, "s", "")).
			To("out", streams.String, streams.JSON[Order]())
		d := streamstest.NewDriver(t, topology, skipping)
		in := streamstest.Input(d, "in", streams.String, streams.Bytes)
		in.Pipe("text", []byte("tea"))
		in.Pipe("small integer", []byte{0, 0, 0, 0, 0, 0, 0, 7})
		err := in.TryPipe(streams.Record[string, []byte]{Value: data})
		expect(t, err, want)
		expect(t, err, "TolerateSchemaErrors")
	}
}

func TestOnlyTheRecordsFaultsAreSkipped(t *testing.T) {
	r := schemas.InMemory()
	orders := schemas.Avro[Order](r, "orders", orderSchema)
	tolerant := schemas.Avro[Order](r, "orders", orderSchema, schemas.TolerateSchemaErrors())
	keeping := func(stored streams.Codec[Order]) *streams.Topology {
		topology := streams.NewTopology("app")
		streams.From(topology, "in", streams.String, tolerant).WithCodecs(nil, stored).
			GroupByKey().Reduce("first", func(first, _ Order) Order { return first })
		return topology
	}
	d := streamstest.NewDriver(t, keeping(orders), skipping)
	streamstest.Input(d, "in", streams.String, streams.String).Pipe("a", "\x00\x00\x00\x00\x09")
	in := streamstest.Input(d, "in", streams.String, orders)
	in.Pipe("a", Order{})
	suite.Must(schemas.Avro[string](r, "app-taken-internal-value", `"string"`).Register(background))
	for _, c := range []struct {
		codec     streams.Codec[Order]
		key, want string
	}{
		{schemas.Avro[Order](schemas.InMemory(), "orders", orderSchema), "a", "decode stored value"},
		{schemas.Avro[Order](r, "taken", orderSchema), "b", `subject "app-taken-internal-value"`},
		{schemas.Avro[Order](r, "new", orderSchema, schemas.LookupOnly()), "b", "LookupOnly"},
	} {
		d.Upgrade(keeping(c.codec))
		expect(t, in.TryPipe(streams.Record[string, Order]{Key: c.key}), c.want)
	}
	if skipped := d.Counters().Skipped; skipped != 1 {
		t.Errorf("skipped %d records, want only the one with an unknown ID", skipped)
	}
}
