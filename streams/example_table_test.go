package streams_test

import (
	"fmt"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func printUpdates(d *streamstest.Driver, topic string) {
	for _, r := range streamstest.Output(d, topic, streams.String, streams.String).Read() {
		if r.NullValue {
			r.Value = "deleted"
		}
		fmt.Printf("%s: %s\n", r.Key, r.Value)
	}
}

func ExampleAggregate() {
	t := streams.NewTopology("shop")
	items := streams.From(t, "items", streams.String, streams.String).GroupByKey()
	add := func(_, item string, cart []string) []string { return append(cart, item) }
	carts := streams.Aggregate(items, "carts", nil, add, streams.JSON[[]string](),
		streams.TTL(time.Hour))
	carts.ToStream().To("carts", streams.String, streams.JSON[[]string]())

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "items", streams.String, streams.String)
	in.Pipe("ada", "tea")
	in.Pipe("ada", "milk")
	in.PipeAt("ada", "bread", d.Now().Add(time.Hour)) // the first cart has expired
	printUpdates(d, "carts")
	// Output:
	// ada: ["tea"]
	// ada: ["tea","milk"]
	// ada: deleted
	// ada: ["bread"]
}

func ExampleTable_Coalesce() {
	t := streams.NewTopology("traffic")
	views := streams.From(t, "views", streams.String, streams.String).GroupByKey()
	views.Count("counts").Coalesce().ToStream().To("counts", streams.String, streams.Decimal)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{ManualCommit: true})
	in := streamstest.Input(d, "views", streams.String, streams.String)
	for range 1000 {
		in.Pipe("/home", "ada")
	}
	d.Commit()
	printUpdates(d, "counts")
	// Output: /home: 1000
}

func ExampleGroupTableBy() {
	t := streams.NewTopology("census")
	homes := streams.FromTable(t, "moves", "homes", streams.String, streams.String)
	byCity := streams.GroupTableBy(homes, "by-city",
		func(person, city string) (string, string) { return city, person },
		streams.String, streams.String)
	byCity.Count("residents").ToStream().To("residents", streams.String, streams.Decimal)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "moves", streams.String, streams.String)
	in.Pipe("franz", "Prague")
	in.Pipe("max", "Prague")
	in.Pipe("franz", "Berlin")
	printUpdates(d, "residents")
	// Output:
	// Prague: 1
	// Prague: 2
	// Prague: 1
	// Berlin: 1
}

func ExampleLeftJoinTable() {
	t := streams.NewTopology("shipping")
	orders := streams.From(t, "orders", streams.String, streams.String)
	homes := streams.FromTable(t, "moves", "homes", streams.String, streams.String)
	streams.LeftJoinTable(orders, homes, "orders", func(item string, city *string) string {
		if city == nil {
			return "hold " + item
		}
		return "ship " + item + " to " + *city
	}).To("parcels", streams.String, streams.String)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "orders", streams.String, streams.String)
	in.Pipe("ada", "tea")
	streamstest.Input(d, "moves", streams.String, streams.String).Pipe("ada", "London")
	in.Pipe("ada", "milk")
	printUpdates(d, "parcels")
	// Output:
	// ada: hold tea
	// ada: ship milk to London
}

func ExampleJoinGlobal() {
	t := streams.NewTopology("billing")
	orders := streams.From(t, "orders", streams.String, streams.String)
	prices := streams.FromGlobalTable(t, "prices", "prices", streams.String, streams.Int64)
	streams.JoinGlobal(orders, prices,
		func(_, item string) string { return item },
		func(item string, cents int64) string { return fmt.Sprintf("%s, %d cents", item, cents) },
	).To("bills", streams.String, streams.String)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	streamstest.Input(d, "prices", streams.String, streams.Int64).Pipe("tea", 250)
	streamstest.Input(d, "orders", streams.String, streams.String).Pipe("ada", "tea")
	printUpdates(d, "bills")
	// Output: ada: tea, 250 cents
}

func ExampleJoinForeignKey() {
	t := streams.NewTopology("forecasts")
	homes := streams.FromTable(t, "moves", "homes", streams.String, streams.String)
	weather := streams.FromTable(t, "reports", "weather", streams.String, streams.String)
	streams.JoinForeignKey(homes, weather, "local-weather",
		func(_, city string) (string, bool) { return city, city != "" },
		func(city, report string) string { return report + " in " + city },
		streams.String,
	).ToStream().To("forecasts", streams.String, streams.String)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	moves := streamstest.Input(d, "moves", streams.String, streams.String)
	moves.Pipe("franz", "Prague")
	moves.Pipe("max", "Prague")
	streamstest.Input(d, "reports", streams.String, streams.String).Pipe("Prague", "snow")
	moves.Pipe("franz", "Berlin") // which has no report
	printUpdates(d, "forecasts")
	// Output:
	// franz: snow in Prague
	// max: snow in Prague
	// franz: deleted
}
