package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/measure"
	"odradek/streams"
)

const (
	shapePartitions = 3
	shapeRounds     = 3 // odd, for the median
)

// orderCost compares the default with Config.ArrivalOrder for one shape.
type orderCost struct {
	Shape        string     `json:"shape"`
	Events       int        `json:"events"`
	Default      backlogRun `json:"default"`
	ArrivalOrder backlogRun `json:"arrival_order"`
	// Ratio is the default's time per result, divided by that of ArrivalOrder.
	Ratio float64 `json:"ratio"`
}

// backlogRun is one run of a shape. It has fewer results than events if it reached the time limit.
type backlogRun struct {
	Seconds   float64 `json:"seconds"` // from the first event until the last result was read
	Results   int     `json:"results"`
	Different int     `json:"different"` // the results that are not those of time order
	Commits   int64   `json:"commits"`
}

func (r backlogRun) perSecond() float64 { return float64(r.Results) / r.Seconds }

// compareOrders measures a shape with and without time order.
func (b *bench) compareOrders(ctx context.Context, s shape) (c orderCost, err error) {
	c = orderCost{Shape: s.name, Events: b.backlogEvents}
	c.Default, err = b.medianRun(ctx, s, streams.Config{})
	if err != nil {
		return c, fmt.Errorf("%s, default: %w", s.name, err)
	}
	c.ArrivalOrder, err = b.medianRun(ctx, s, streams.Config{ArrivalOrder: true})
	if err != nil {
		return c, fmt.Errorf("%s, arrival order: %w", s.name, err)
	}
	c.Ratio = c.ArrivalOrder.perSecond() / c.Default.perSecond()
	return c, nil
}

// medianRun returns the run with the median time, or the first one that reaches the time limit.
func (b *bench) medianRun(ctx context.Context, s shape, config streams.Config) (backlogRun, error) {
	var runs []backlogRun
	for range shapeRounds {
		run, err := b.runShape(ctx, s, config)
		if err == nil && !config.ArrivalOrder && run.Different > 0 {
			err = fmt.Errorf("%d of %d results are not those of time order", run.Different, run.Results)
		}
		if err != nil || run.Results < b.backlogEvents {
			return run, err
		}
		runs = append(runs, run)
	}
	slices.SortFunc(runs, func(a, b backlogRun) int { return cmp.Compare(a.Seconds, b.Seconds) })
	return runs[len(runs)/2], nil
}

// runShape starts a broker, produces the backlog, and processes it.
func (b *bench) runShape(ctx context.Context, s shape, config streams.Config) (backlogRun, error) {
	dir, err := os.MkdirTemp(b.Dir, "run")
	if err != nil {
		return backlogRun{}, err
	}
	defer os.RemoveAll(dir)
	broker, err := measure.StartBroker(ctx, filepath.Join(dir, "broker"))
	if err != nil {
		return backlogRun{}, err
	}
	defer broker.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Addrs()...),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return backlogRun{}, err
	}
	defer client.Close()
	created, err := kadm.NewClient(client).CreateTopics(ctx, shapePartitions, 1, nil,
		eventsTopic, rowsTopic, resultsTopic)
	if err = errors.Join(err, created.Error()); err != nil {
		return backlogRun{}, err
	}
	client.AddConsumeTopics(resultsTopic)

	age := time.Duration(b.backlogEvents)*eventInterval + time.Hour
	input := backlog{random: rand.New(rand.NewPCG(b.seed, 0)), start: time.Now().Add(-age)}
	s.generate(&input, b.backlogEvents)
	if err := client.ProduceSync(ctx, input.records...).FirstErr(); err != nil {
		return backlogRun{}, fmt.Errorf("produce input: %w", err)
	}

	config.Bootstrap = broker.Addrs()
	config.StateDir = filepath.Join(dir, "state")
	config.Logger = slog.New(slog.DiscardHandler)
	ctx, cancel := context.WithTimeout(ctx, b.backlogTimeMax)
	defer cancel()
	return processBacklog(ctx, s, config, client, input.want)
}

// processBacklog runs the application until client has read all results, or until ctx ends.
func processBacklog(
	ctx context.Context, s shape, config streams.Config, client *kgo.Client, want []string,
) (backlogRun, error) {
	began := sync.OnceValue(time.Now)
	t := streams.NewTopology(goID)
	s.build(t, streams.From(t, eventsTopic, streams.String, notifyingCodec{streams.String, began}))
	app, err := streams.NewApp(t, config)
	if err != nil {
		return backlogRun{}, err
	}
	ctx, stop := context.WithCancel(ctx)
	stopped := make(chan error)
	go func() {
		err := app.Run(ctx)
		stop()
		stopped <- err
	}()
	run, err := readResults(ctx, client, want)
	run.Seconds = time.Since(began()).Seconds()
	run.Commits = app.Metrics().Commits
	stop()
	return run, errors.Join(<-stopped, err)
}

// notifyingCodec calls decoding for each value, so that the measured time can omit the startup.
type notifyingCodec struct {
	streams.Codec[string]
	decoding func() time.Time
}

func (c notifyingCodec) Decode(data []byte) (string, error) {
	c.decoding()
	return c.Codec.Decode(data)
}

// readResults fails if an event has a second result, or none has any.
func readResults(ctx context.Context, client *kgo.Client, want []string) (run backlogRun, _ error) {
	seen := make([]bool, len(want))
	for run.Results < len(want) {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil && run.Results > 0 {
			break
		}
		if err := fetches.Err(); err != nil {
			return run, fmt.Errorf("read the results: %w", err)
		}
		for r := range fetches.RecordsAll() {
			result := string(r.Value)
			event, err := strconv.Atoi(field(result, 0))
			if err != nil || event < 0 || event >= len(want) || seen[event] {
				return run, fmt.Errorf("the result %q is invalid or a duplicate", result)
			}
			seen[event] = true
			run.Results++
			if result != want[event] {
				run.Different++
			}
		}
	}
	return run, nil
}
