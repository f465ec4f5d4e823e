package streams_test

import (
	"fmt"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func afterNoon(minutes int) time.Time { return time.Date(2026, 1, 1, 12, minutes, 0, 0, time.UTC) }

func printWindows(records []streams.Record[streams.Windowed[string], int64]) {
	for _, r := range records {
		fmt.Printf("%s %s-%s ", r.Key.Key, r.Key.Start.Format("15:04"), r.Key.End.Format("15:04"))
		if r.NullValue {
			fmt.Println("deleted")
		} else {
			fmt.Println(r.Value)
		}
	}
}

func ExampleTumblingWindows() {
	t := streams.NewTopology("traffic")
	views := streams.From(t, "views", streams.String, streams.String).GroupByKey()
	windows := streams.TumblingWindows(10 * time.Minute).Grace(2 * time.Minute).EmitOnClose()
	key := streams.TimeWindowed(streams.String, 10*time.Minute)
	streams.WindowedBy(views, windows).Count("counts").ToStream().To("counts", key, streams.Int64)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "views", streams.String, streams.String)
	in.PipeAt("/home", "ada", afterNoon(1))
	in.PipeAt("/home", "bob", afterNoon(11))
	in.PipeAt("/home", "eve", afterNoon(9))  // within the grace
	in.PipeAt("/help", "ada", afterNoon(12)) // closes the first window
	in.PipeAt("/home", "joe", afterNoon(8))
	printWindows(streamstest.Output(d, "counts", key, streams.Int64).Read())
	fmt.Println("late:", d.Counters().Late)
	// Output:
	// /home 12:00-12:10 2
	// late: 1
}

func ExampleSlidingWindows() {
	t := streams.NewTopology("spending")
	payments := streams.From(t, "payments", streams.String, streams.Int64).GroupByKey()
	key := streams.TimeWindowed(streams.String, 10*time.Minute)
	streams.WindowedBy(payments, streams.SlidingWindows(10*time.Minute).Grace(0)).
		Reduce("totals", func(total, amount int64) int64 { return total + amount }).
		Filter(func(_ streams.Windowed[string], total int64) bool { return total > 100 }).
		ToStream().To("alerts", key, streams.Int64)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "payments", streams.String, streams.Int64)
	in.PipeAt("ada", 70, afterNoon(8))
	in.PipeAt("ada", 50, afterNoon(13))
	in.PipeAt("ada", 60, afterNoon(24))
	printWindows(streamstest.Output(d, "alerts", key, streams.Int64).Read())
	// Output: ada 12:03-12:13 120
}

func ExampleSessionWindows() {
	t := streams.NewTopology("visits")
	clicks := streams.From(t, "clicks", streams.String, streams.String).GroupByKey()
	windows := streams.SessionWindows(5 * time.Minute).Grace(time.Hour)
	key := streams.SessionWindowed(streams.String)
	streams.WindowedBy(clicks, windows).Count("visits").ToStream().To("visits", key, streams.Int64)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "clicks", streams.String, streams.String)
	in.PipeAt("ada", "/home", afterNoon(0))
	in.PipeAt("ada", "/cart", afterNoon(8))
	in.PipeAt("ada", "/shop", afterNoon(4)) // connects the two sessions
	printWindows(streamstest.Output(d, "visits", key, streams.Int64).Read())
	// Output:
	// ada 12:00-12:00 1
	// ada 12:08-12:08 1
	// ada 12:00-12:00 deleted
	// ada 12:08-12:08 deleted
	// ada 12:00-12:08 3
}

func ExampleLeftJoin() {
	t := streams.NewTopology("billing")
	t.AdvanceWhenIdle(time.Minute)
	orders := streams.From(t, "orders", streams.String, streams.String)
	payments := streams.From(t, "payments", streams.String, streams.String)
	within := streams.JoinWindows{After: 15 * time.Minute, Grace: time.Minute}
	streams.LeftJoin(orders, payments, "unpaid", within, func(item string, method *string) string {
		if method == nil {
			return item + " not paid"
		}
		return item + " paid by " + *method
	}).To("status", streams.String, streams.String)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	ordered := streamstest.Input(d, "orders", streams.String, streams.String)
	paid := streamstest.Input(d, "payments", streams.String, streams.String)
	status := streamstest.Output(d, "status", streams.String, streams.String)
	ordered.PipeAt("1", "tea", afterNoon(0))
	ordered.PipeAt("2", "jam", afterNoon(1))
	paid.PipeAt("2", "card", afterNoon(5))
	fmt.Println(status.ReadValues())
	d.AdvanceWallClock(time.Hour)
	fmt.Println(status.ReadValues())
	// Output:
	// [jam paid by card]
	// [tea not paid]
}
