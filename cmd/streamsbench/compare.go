package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/internal/measure"
)

// comparison is the measured round of one query with one kind of store.
type comparison struct {
	Query         string        `json:"query"`
	Store         string        `json:"store"`
	WarmUpRecords int64         `json:"warm_up_records"`
	Records       int64         `json:"records"`
	EqualResults  int           `json:"equal_results"`
	Go            measure.Usage `json:"go"`
	Java          measure.Usage `json:"java,omitzero"`
}

// compare runs both applications on the same input, in rounds.
func (b *bench) compare(ctx context.Context, t *testbed) (comparison, error) {
	c := comparison{Query: t.query.Name, Store: t.store}
	ours, err := t.start(goID, b.goCommand(t.store))
	if err != nil {
		return c, err
	}
	defer ours.Stop()
	processes := []*measure.Process{ours}
	if !b.goOnly {
		java, err := t.start(javaID, b.javaCommand)
		if err != nil {
			return c, err
		}
		defer java.Stop()
		processes = append(processes, java)
	}
	records, err := b.warmUp(ctx, t, processes)
	if err != nil {
		return c, err
	}
	c.WarmUpRecords, c.Records = t.produced, records
	usages, err := b.round(ctx, t, "measured", records, processes...)
	if err != nil {
		return c, err
	}
	if c.Go = usages[0]; !b.goOnly {
		c.Java = usages[1]
		c.EqualResults, err = t.compareOutputs(ctx)
	}
	return c, err
}

// warmUp runs rounds until the last process, normally Java, has run for the
// warm-up time. It returns the size of the measured round.
func (b *bench) warmUp(
	ctx context.Context, t *testbed, processes []*measure.Process,
) (int64, error) {
	return measure.WarmUp(b.warmUpTime, b.measureTime, func(records int64) (measure.Usage, error) {
		usages, err := b.round(ctx, t, "warm-up", records, processes...)
		if err != nil {
			return measure.Usage{}, err
		}
		return usages[len(usages)-1], nil
	})
}

// round produces records, and then lets one process after the other consume them.
func (b *bench) round(
	ctx context.Context, t *testbed, phase string, records int64, processes ...*measure.Process,
) (usages []measure.Usage, _ error) {
	if err := t.produce(ctx, records); err != nil {
		return nil, err
	}
	line := fmt.Sprintf("%s, %s, %s: %d records", t.query.Name, t.store, phase, records)
	for _, p := range processes {
		u, err := p.Round(ctx, func(ctx context.Context) (bool, error) {
			done, err := t.caughtUp(ctx, p.Name)
			if kerr.IsRetriable(err) || errors.Is(err, kerr.GroupIDNotFound) { // still starting
				return false, nil
			}
			return done, err
		})
		if err != nil {
			return nil, err
		}
		usages = append(usages, u)
		line += fmt.Sprintf("; %s %v", p.Name, u)
	}
	fmt.Fprintf(b.progress, "%4.0f s  %s\n", time.Since(b.started).Seconds(), line)
	return usages, nil
}

// growthStep is the round that has grown a Pebble store to Keys.
type growthStep struct {
	Keys int64 `json:"keys"`
	measure.Usage
}

// grow adds the same number of new keys ten times.
func (b *bench) grow(ctx context.Context, t *testbed) (steps []growthStep, _ error) {
	ours, err := t.start(goID, b.goCommand(t.store))
	if err != nil {
		return nil, err
	}
	defer ours.Stop()
	for range 10 {
		usages, err := b.round(ctx, t, "measured", b.growthKeys, ours)
		if err != nil {
			return nil, err
		}
		steps = append(steps, growthStep{t.produced, usages[0]})
	}
	output, err := t.readOutput(ctx, goID)
	if err != nil {
		return nil, err
	}
	if int64(output.results) != t.produced {
		return nil, fmt.Errorf("%d results for %d keys", output.results, t.produced)
	}
	return steps, nil
}
