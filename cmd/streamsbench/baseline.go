package main

import (
	"context"
	"fmt"
	"slices"

	"odradek/cmd/internal/measure"
)

// baselineRounds is the number of measured rounds of each build. It is odd, for the median.
const baselineRounds = 7

// regression compares this build with the baseline for one query and one kind of store. Each ratio
// is this build's throughput divided by the baseline's, and is the median over the rounds.
type regression struct {
	Query        string  `json:"query"`
	Store        string  `json:"store"`
	Records      int64   `json:"records"` // per round
	PerCPUSecond float64 `json:"per_cpu_second"`
	PerSecond    float64 `json:"per_second"`
}

// compareBuilds runs this build and the baseline in alternating rounds. They have the same
// application ID, so each has a testbed of its own, with the same input.
func (b *bench) compareBuilds(ctx context.Context, ours, theirs *testbed) (regression, error) {
	r := regression{Query: ours.query.Name, Store: ours.store}
	current, stop, err := ours.start(goID, b.goCommand(b.appDir, r.Store))
	if err != nil {
		return r, err
	}
	defer stop()
	baseline, stop, err := theirs.start(goID, b.goCommand(b.baselineDir, r.Store))
	if err != nil {
		return r, err
	}
	defer stop()
	baseline.Name = "baseline"
	apps := []*application{current, baseline}
	round := func(phase string, records int64) error {
		if err := theirs.produce(ctx, records); err != nil {
			return err
		}
		slices.Reverse(apps) // so that neither always follows the producer
		return b.round(ctx, ours, phase, records, apps...)
	}
	r.Records, err = b.WarmUp(func(records int64) (measure.Usage, error) {
		if err := round("warm-up", records); err != nil {
			return measure.Usage{}, err
		}
		return baseline.Last(), nil
	})
	var perCPUSecond, perSecond []float64
	for i := 0; i < baselineRounds && err == nil; i++ {
		if err = round("measured", r.Records); err == nil {
			// The kernel counts CPU time in ticks, so a very short round can have none.
			perCPUSecond = append(perCPUSecond,
				baseline.Last().CPUSeconds/max(current.Last().CPUSeconds, 0.001))
			perSecond = append(perSecond, baseline.Last().Seconds/current.Last().Seconds)
		}
	}
	if err != nil {
		return r, err
	}
	r.PerCPUSecond, r.PerSecond = median(perCPUSecond), median(perSecond)
	return r, equalOutputs(ctx, ours, theirs)
}

func equalOutputs(ctx context.Context, ours, theirs *testbed) error {
	current, err := ours.readOutput(ctx, goID)
	if err != nil {
		return err
	}
	baseline, err := theirs.readOutput(ctx, goID)
	if err == nil && (current != baseline || current.results == 0) {
		err = fmt.Errorf("the outputs differ or are empty: this build has %+v, the baseline has %+v",
			current, baseline)
	}
	return err
}

func median(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}
