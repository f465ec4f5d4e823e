package streams_test

import (
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func ExampleVersioned() {
	t := streams.NewTopology("shop")
	prices := streams.FromTable(t, "prices", "prices", streams.String, streams.String,
		streams.Versioned(24*time.Hour))
	orders := streams.From(t, "orders", streams.String, streams.String)
	bill := func(order, price string) string { return order + " pays " + price }
	streams.JoinTable(orders, prices, "bills", bill).To("bills", streams.String, streams.String)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	price := streamstest.Input(d, "prices", streams.String, streams.String)
	order := streamstest.Input(d, "orders", streams.String, streams.String)
	at := func(minute time.Duration) time.Time { return d.Now().Add(minute * time.Minute) }
	price.PipeAt("tea", "$2", at(0))
	price.PipeAt("tea", "$4", at(20))
	price.PipeAt("tea", "$3", at(10)) // out of order
	order.PipeAt("tea", "ada", at(25))
	order.PipeAt("tea", "bob", at(5)) // out of order
	order.PipeAt("tea", "eve", at(15))
	printUpdates(d, "bills")
	// Output:
	// tea: ada pays $4
	// tea: bob pays $2
	// tea: eve pays $3
}
