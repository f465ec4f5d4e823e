package main

import (
	"context"
	"log"
	"os/signal"
	"syscall"
	"time"

	"odradek/streams"
)

type visit struct {
	Start  time.Time `json:"start"`
	End    time.Time `json:"end"`
	Clicks int64     `json:"clicks"`
}

func topology() *streams.Topology {
	t := streams.NewTopology("sessions")
	t.AdvanceWhenIdle(5 * time.Second) // so that the last visit ends too
	clicks := streams.From(t, "clicks", streams.String, streams.String)
	sessions := streams.SessionWindows(30 * time.Second).Grace(5 * time.Second).EmitOnClose()
	counts := streams.WindowedBy(clicks.GroupByKey(), sessions).Count("clicks")
	streams.Map(counts.ToStream(), func(w streams.Windowed[string], n int64) (string, visit) {
		return w.Key, visit{Start: w.Start, End: w.End, Clicks: n}
	}).To("visits", streams.String, streams.JSON[visit]())
	return t
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := streams.Run(ctx, topology(), streams.Config{}); err != nil {
		log.Fatal(err)
	}
}
