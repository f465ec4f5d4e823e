package streamkill

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"odradek/streams"
)

const (
	ordersTopic, paymentsTopic, resultsTopic = "orders", "payments", "results"

	partitions = 3
	windowSize = 2 * time.Second
	joinWindow = time.Second
	// grace is the grace period of the windows. After a recovery, one writer of a repartition topic
	// can lag behind the others. grace exceeds that lag, because otherwise the order in which their
	// records interleave would decide which records count as late.
	grace = 2 * stepTimeout
)

// RunInstance runs one instance of the application. The command in Test.Instance must call it,
// passing the command's last argument as argument. config may select a backend. RunInstance returns
// after SIGTERM, or when the parent process has exited.
func RunInstance(ctx context.Context, argument string, config streams.Config) error {
	var c instanceConfig
	if json.Unmarshal([]byte(argument), &c) != nil || len(c.Brokers) == 0 || c.StateDir == "" {
		return fmt.Errorf("invalid instance configuration %q", argument)
	}
	config.Bootstrap, config.StateDir = c.Brokers, c.StateDir
	config.SessionTimeout, config.Standbys = c.SessionTimeout, 1
	config.Logger = slog.New(slog.NewTextHandler(os.Stderr, nil))
	ctx, cancel := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer cancel()
	go func() { // exits with the process
		_, _ = io.Copy(io.Discard, os.Stdin) // an error also means that the parent is gone
		cancel()
	}()
	return streams.Run(ctx, topology(), config)
}

// topology writes four kinds of results, whose keys start with the kind.
func topology() *streams.Topology {
	t, text := streams.NewTopology("jepsen"), streams.String
	orders := streams.From(t, ordersTopic, text, text)
	payments := streams.From(t, paymentsTopic, text, text)
	field := func(i int) func(_, value string) string {
		return func(_, value string) string { return strings.Fields(value)[i] }
	}
	orderID, customer := field(0), field(1)

	byCustomer := streams.GroupBy(orders, "by-customer", customer, text, text)
	report("count", streams.MapValues(byCustomer.Count("counts").ToStream(), decimal))

	windows := streams.TumblingWindows(windowSize)
	reportWindows("window", streams.WindowedBy(byCustomer, windows.Grace(grace)))
	// This stream is not repartitioned, so the input order alone determines which records are late and
	// when a window closes.
	reportWindows("closed", streams.WindowedBy(orders.GroupByKey(), windows.Grace(0).EmitOnClose()))

	report("paid", streams.Join(
		streams.SelectKey(orders, orderID).WithCodecs(text, text),
		streams.SelectKey(payments, orderID).WithCodecs(text, text),
		"paid", streams.JoinWindows{After: joinWindow, Grace: grace},
		func(order, _ string) string { return customer("", order) }))
	return t
}

func reportWindows(kind string, s *streams.WindowedStream[string, string]) {
	report(kind, streams.Map(s.Count(kind).ToStream(),
		func(w streams.Windowed[string], count int64) (string, string) {
			return w.Key + " " + decimal(w.Start.UnixMilli()), decimal(count)
		}))
}

func report(kind string, s *streams.Stream[string, string]) {
	streams.SelectKey(s, func(key, _ string) string { return kind + " " + key }).
		To(resultsTopic, streams.String, streams.String)
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }
