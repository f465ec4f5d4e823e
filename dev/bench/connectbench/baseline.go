package main

import (
	"context"
	"os"
	"path/filepath"

	"odradek/jepsen/measure"
)

// regression compares this build with the baseline for one workload.
type regression struct {
	Workload string `json:"workload"`
	measure.Ratios
}

type regressions []regression

// Markdown formats the results as a table.
func (r regressions) Markdown() string {
	table := measure.RatiosHeader("Workload")
	for _, c := range r {
		table += measure.RatiosRow(c.Ratios, c.Workload)
	}
	return table
}

// compareBuilds runs a workload with this build and the baseline, each with its own servers.
func (b *bench) compareBuilds(ctx context.Context, name string) (r regression, err error) {
	var records int64
	sides := []*measure.Contender[measure.Usage]{{Name: "current"}, {Name: "baseline"}}
	for i, binary := range []string{b.odradek, b.baseline} {
		dir := filepath.Join(b.Dir, sides[i].Name)
		defer os.RemoveAll(dir)
		broker, err := measure.StartBroker(ctx, filepath.Join(dir, "broker"))
		if err != nil {
			return r, err
		}
		defer broker.Close()
		w := &worker{side: goSide, binary: binary, broker: broker.Addrs()[0], dir: dir}
		load := newWorkload(name)
		defer load.close()
		defer w.stop()
		if err := w.start(ctx, b); err != nil {
			return r, err
		}
		if err := load.open(ctx, w); err != nil {
			return r, err
		}
		sides[i].Turn = func(ctx context.Context) (measure.Usage, error) {
			return turn(ctx, w, load, records)
		}
	}
	r.Workload = name
	r.Ratios, err = b.CompareBuilds(sides[0], sides[1],
		func(phase string, n int64, order ...*measure.Contender[measure.Usage]) error {
			records = n
			return measure.Round(ctx, b.Progress, roundLabel(name, phase, n), order...)
		})
	return r, err
}
