package main

import (
	"context"
	"fmt"
	"log"
	"os/signal"
	"syscall"
	"time"

	"odradek/streams"
)

const meanMillisMax = 500

type total struct{ Millis, Requests int64 }

func add(_ string, millis int64, t total) total { return total{t.Millis + millis, t.Requests + 1} }

func isSlow(_ streams.Windowed[string], t total) bool { return t.Millis > meanMillisMax*t.Requests }

func alert(w streams.Windowed[string], t total) (service, text string) {
	return w.Key, fmt.Sprintf("%s: mean latency %d ms over %d requests",
		w.Start.Format(time.RFC3339), t.Millis/t.Requests, t.Requests)
}

func topology() *streams.Topology {
	t := streams.NewTopology("alerts")
	t.AdvanceWhenIdle(2 * time.Second)
	byService := streams.From(t, "latencies", streams.String, streams.Decimal).GroupByKey()
	windows := streams.TumblingWindows(10 * time.Second).Grace(2 * time.Second).EmitOnClose()
	windowed := streams.WindowedBy(byService, windows)
	totals := streams.AggregateWindows(windowed, "totals", nil, add, streams.JSON[total]())
	streams.Map(totals.ToStream().Filter(isSlow), alert).To("alerts", streams.String, streams.String)
	return t
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	config := streams.Config{OnError: streams.ErrorPolicy{DeadLetterTopic: "latencies-dead"}}
	if err := streams.Run(ctx, topology(), config); err != nil {
		log.Fatal(err)
	}
}
