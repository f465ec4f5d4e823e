package streams_test

import (
	"fmt"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// This processor emits each page's views every 10 s. DuringBacklog keeps the store small while the
// application catches up.
func ExamplePunctuator() {
	type context = streams.Context[string, string, int64]
	t, text := streams.NewTopology("views"), streams.String
	counts := streams.NewStore(t, "counts", text, streams.Int64)
	flush := func(c *context, _ time.Time) error {
		for page, n := range counts.All(c) {
			c.Emit(page, n)
			counts.Delete(c, page)
		}
		return nil
	}
	views := streams.From(t, "views", text, text)
	streams.Process(views, "batch", streams.Processor[string, string, string, int64]{
		Stores: []streams.AnyStore{counts},
		OnRecord: func(c *context, r streams.Record[string, string]) error {
			n, _ := counts.Get(c, r.Key)
			counts.Put(c, r.Key, n+1)
			return nil
		},
		Punctuators: []streams.Punctuator[string, string, int64]{
			{Interval: 10 * time.Second, WallClock: true, DuringBacklog: true, Punctuate: flush},
		},
	}).To("batches", text, streams.Int64)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "views", text, text)
	in.Pipe("/home", "ann")
	in.Pipe("/shop", "ann")
	in.Pipe("/home", "bob")
	d.AdvanceWallClock(10 * time.Second)
	for _, r := range streamstest.Output(d, "batches", text, streams.Int64).Read() {
		fmt.Println(r.Key, r.Value)
	}
	// Output:
	// /home 2
	// /shop 1
}

// This processor accepts an account's payments until their sum would exceed its limit.
func ExampleTable_Get() {
	type context = streams.Context[string, string, int64]
	t, text := streams.NewTopology("payments"), streams.String
	limits := streams.FromTable(t, "limits", "limits", text, streams.Int64)
	spent := streams.NewStore(t, "spent", text, streams.Int64)
	payments := streams.From(t, "payments", text, streams.Int64)
	streams.Process(payments, "check", streams.Processor[string, int64, string, int64]{
		Stores: []streams.AnyStore{limits, spent},
		OnRecord: func(c *context, r streams.Record[string, int64]) error {
			limit, _ := limits.Get(c, r.Key)
			total, _ := spent.Get(c, r.Key)
			if total+r.Value <= limit {
				spent.Put(c, r.Key, total+r.Value)
				c.Emit(r.Key, r.Value)
			}
			return nil
		},
	}).To("accepted", text, streams.Int64)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	streamstest.Input(d, "limits", text, streams.Int64).Pipe("ann", 100)
	for _, amount := range []int64{60, 50, 40} {
		streamstest.Input(d, "payments", text, streams.Int64).Pipe("ann", amount)
	}
	fmt.Println(streamstest.Output(d, "accepted", text, streams.Int64).ReadValues())
	// Output: [60 40]
}
