package main

import (
	"context"
	"fmt"

	"odradek/jepsen/measure"
)

// comparison holds the results of the measured round for one query and one kind of store.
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
	ours, stop, err := t.start(goID, b.goCommand(b.appDir, t.store))
	if err != nil {
		return c, err
	}
	defer stop()
	apps := []*application{ours}
	if !b.GoOnly {
		java, stop, err := t.start(javaID, b.javaCommand)
		if err != nil {
			return c, err
		}
		defer stop()
		apps = append(apps, java)
	}
	records, err := b.warmUp(ctx, t, apps)
	if err != nil {
		return c, err
	}
	c.WarmUpRecords, c.Records = t.produced, records
	if err := b.round(ctx, t, "measured", records, apps...); err != nil {
		return c, err
	}
	if c.Go = ours.Last(); !b.GoOnly {
		c.Java = apps[1].Last()
		c.EqualResults, err = t.compareOutputs(ctx)
	}
	return c, err
}

// warmUp runs rounds until the last application, normally Java, has run for the warm-up time. It
// returns the number of records for the measured round.
func (b *bench) warmUp(ctx context.Context, t *testbed, apps []*application) (int64, error) {
	return b.WarmUp(func(records int64) (measure.Usage, error) {
		if err := b.round(ctx, t, "warm-up", records, apps...); err != nil {
			return measure.Usage{}, err
		}
		return apps[len(apps)-1].Last(), nil
	})
}

// round produces records, and then runs each application in turn until it has consumed them.
func (b *bench) round(
	ctx context.Context, t *testbed, phase string, records int64, apps ...*application,
) error {
	if err := t.produce(ctx, records); err != nil {
		return err
	}
	label := fmt.Sprintf("%s, %s, %s, %d records", t.query.Name, t.store, phase, records)
	return measure.Round(ctx, b.Progress, label, apps...)
}

// growthStep is the resource usage of one round of the growth query. Keys is the number of keys in
// the Pebble store after that round.
type growthStep struct {
	Keys int64 `json:"keys"`
	measure.Usage
}

// grow measures ten rounds, each of which adds the same number of new keys.
func (b *bench) grow(ctx context.Context, t *testbed) (steps []growthStep, _ error) {
	ours, stop, err := t.start(goID, b.goCommand(b.appDir, t.store))
	if err != nil {
		return nil, err
	}
	defer stop()
	for range 10 {
		if err := b.round(ctx, t, "measured", b.growthKeys, ours); err != nil {
			return nil, err
		}
		steps = append(steps, growthStep{t.produced, ours.Last()})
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
