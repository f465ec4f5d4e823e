package main

import (
	"context"
	"fmt"

	"odradek/jepsen/measure"
)

// regression compares this build with the baseline for one query and one kind of store.
type regression struct {
	Query string `json:"query"`
	Store string `json:"store"`
	measure.Ratios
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
	r.Ratios, err = b.CompareBuilds(current, baseline,
		func(phase string, records int64, order ...*application) error {
			if err := theirs.produce(ctx, records); err != nil {
				return err
			}
			return b.round(ctx, ours, phase, records, order...)
		})
	if err != nil {
		return r, err
	}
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
