package main

import (
	"context"
	"log"
	"os/signal"
	"strings"
	"syscall"

	"odradek/streams"
)

func topology() *streams.Topology {
	t := streams.NewTopology("wordcount")
	lines := streams.From(t, "lines", streams.String, streams.String)
	words := streams.FlatMapValues(lines, strings.Fields)
	word := func(_, w string) string { return w }
	byWord := streams.GroupBy(words, "words", word, streams.String, streams.String)
	byWord.Count("counts").ToStream().To("counts", streams.String, streams.Decimal)
	return t
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := streams.Run(ctx, topology(), streams.Config{}); err != nil {
		log.Fatal(err)
	}
}
