// Upgrade is an application with every kind of state. upgrade_test.go builds it against both the
// last release and the checkout, so it may use only the released API.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"odradek/streams"
)

type (
	stream    = streams.Stream[string, string]
	record    = streams.Record[string, string]
	processor = streams.Processor[string, string, string, string]
	scope     = streams.Context[string, string, string]

	order           struct{ Customer string }
	orderWithCoupon struct{ Customer, Coupon string }
)

var text = streams.String

func main() {
	dir := flag.String("dir", "", "the state directory")
	coupons := flag.Bool("coupons", false, "add a field to the left table of the foreign-key join")
	relays := flag.Bool("relays", false, "merge topics that are not co-partitioned")
	flag.Parse()
	t := streams.NewTopology("upgrade")
	events := streams.From(t, "events", text, text)
	addAggregations(events)
	addProcessors(t, events)
	if *relays {
		addRelays(t)
	}
	windows := streams.JoinWindows{Before: time.Minute, After: time.Minute, Grace: time.Hour}
	left := streams.From(t, "left", text, text)
	right := streams.From(t, "right", text, text)
	write("pair", streams.Join(left, right, "pairs", windows,
		func(l, r string) string { return l + "+" + r }))
	write("merged", left.Merge(right).GroupByKey().Count("sides").ToStream().
		Filter(func(_ string, n int64) bool { return n > 1 }))
	if *coupons {
		addForeignKeyJoin(t, func(o orderWithCoupon) string { return o.Customer })
	} else {
		addForeignKeyJoin(t, func(o order) string { return o.Customer })
	}
	app, err := streams.NewApp(t, streams.Config{
		StateDir: *dir, SessionTimeout: 3 * time.Second, ProcessingTimeout: 5 * time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for app.Metrics().Processed == 0 {
			time.Sleep(20 * time.Millisecond)
		}
		fmt.Println("the instance has committed")
	}()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := app.Run(ctx); err != nil {
		log.Fatal(err)
	}
}

// write sends a stream to the output, with the kind of result as a prefix of the key.
func write[K, V any](kind string, s *streams.Stream[K, V]) {
	streams.Map(s, func(key K, value V) (string, string) {
		if w, ok := any(key).(streams.Windowed[string]); ok {
			return kind + "/" + w.Key, fmt.Sprint(value, " in ", w.End.Sub(w.Start))
		}
		return fmt.Sprint(kind, "/", key), fmt.Sprint(value)
	}).To("out", text, text)
}

// addAggregations aggregates events, whose values are round numbers.
func addAggregations(events *stream) {
	group := func(key, _ string) string { return key[len(key)-1:] }
	groups := streams.GroupBy(events, "groups", group, text, text)
	write("count", groups.Count("counts").ToStream())
	write("last", groups.Reduce("last", last).ToStream())

	tumbling := streams.TumblingWindows(30 * time.Second).Grace(0).EmitOnClose()
	write("window", streams.WindowedBy(events.GroupByKey(), tumbling).Count("windows").ToStream())

	bursts := events.Filter(func(_, value string) bool {
		round, _ := strconv.Atoi(value)
		return round%4 != 3
	})
	sessions := streams.SessionWindows(15 * time.Second).Grace(0).EmitOnClose()
	write("session", streams.WindowedBy(bursts.GroupByKey(), sessions).Count("sessions").ToStream())
}

func last(_, value string) string { return value }

// addRelays counts the even rounds of two topics, through relay topics.
func addRelays(t *streams.Topology) {
	even := func(topic string) *streams.Stream[string, int] {
		return streams.From(t, topic, text, streams.JSON[int]()).
			Filter(func(_ string, round int) bool { return round%2 == 0 })
	}
	write("relayed", even("web").Merge(even("api")).GroupByKey().Count("even").ToStream())
}

func addProcessors(t *streams.Topology, events *stream) {
	seen := streams.NewStore(t, "seen", text, text, streams.TTL(25*time.Second))
	write("unseen", streams.Process(events, "unseen", processor{
		Stores: []streams.AnyStore{seen},
		OnRecord: func(c *scope, r record) error {
			if _, found := seen.Get(c, r.Key); !found {
				seen.Put(c, r.Key, r.Value)
				c.Emit(r.Key, r.Value)
			}
			return nil
		},
	}))
	write("timer", streams.Process(events, "timers", processor{
		OnRecord: func(c *scope, r record) error {
			c.SetTimer(streams.Timer[string]{Key: r.Key, Name: r.Value, Time: r.Time.Add(15 * time.Second)})
			c.SetTimer(streams.Timer[string]{
				Key: "wall/" + r.Key, Name: r.Value, Time: c.Now().Add(2 * time.Second), WallClock: true,
			})
			return nil
		},
		OnTimer: func(c *scope, timer streams.Timer[string]) error {
			c.Emit(timer.Key, timer.Name)
			return nil
		},
	}))
}

func addForeignKeyJoin[Order any](t *streams.Topology, customer func(Order) string) {
	orders := streams.FromTable(t, "orders", "orders", text, streams.JSON[Order]())
	customers := streams.FromTable(t, "customers", "customers", text, text)
	write("shipping", streams.JoinForeignKey(orders, customers, "shipping",
		func(_ string, o Order) (string, bool) { return customer(o), true },
		func(_ Order, address string) string { return address }, text).ToStream())
}
