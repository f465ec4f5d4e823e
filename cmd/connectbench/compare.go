package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"odradek/cmd/internal/measure"
)

const (
	changesName     = "changes"
	snapshotName    = "snapshot"
	mirrorName      = "mirror"
	transactionName = "transaction"

	// The names of the two sides of a comparison: Odradek (Go) and Kafka Connect (Java). Each side's
	// topics have its name as a prefix.
	goSide   = "go"
	javaSide = "java"
)

// workload generates the input of one Connect worker.
type workload interface {
	// open starts the source system and the connector.
	open(context.Context, *worker) error
	// prepare adds input while the worker is paused, and adds the expected output to want.
	prepare(ctx context.Context, records int64, want *digest) error
	// close is also called after open has failed.
	close()
}

func newWorkload(name string) workload {
	return map[string]workload{changesName: new(changes), snapshotName: new(snapshot),
		mirrorName: new(mirror), transactionName: new(transaction)}[name]
}

// comparison holds the results of one workload's measured round.
type comparison struct {
	Workload string        `json:"workload"`
	Records  int64         `json:"records"`
	Go       measure.Usage `json:"go"`
	Java     measure.Usage `json:"java,omitzero"`
}

type report []comparison

// Markdown formats the table of docs/measurements.md.
func (r report) Markdown() string {
	table := measure.TableHeader("Workload", "Records")
	for _, c := range r {
		table += measure.TableRow(c.Records, c.Go, c.Java, c.Workload, fmt.Sprint(c.Records))
	}
	return table
}

// compareAll runs every workload. It continues after a failure, and reports the workloads that
// succeeded.
func (b *bench) compareAll(ctx context.Context) (_ measure.Report, failures error) {
	var all report
	for _, name := range b.workloads {
		if c, err := b.compare(ctx, name); err == nil {
			all = append(all, c)
		} else if failures = errors.Join(failures, fmt.Errorf("%s: %w", name, err)); ctx.Err() != nil {
			break
		}
	}
	return all, failures
}

// compare runs a workload with Kafka Connect and then with Odradek, against the same broker.
func (b *bench) compare(ctx context.Context, name string) (comparison, error) {
	c, dir := comparison{Workload: name}, filepath.Join(b.Dir, name)
	defer os.RemoveAll(dir)
	broker, err := measure.StartBroker(ctx, filepath.Join(dir, "broker"))
	if err != nil {
		return c, err
	}
	defer broker.Close()
	if !b.GoOnly && name != transactionName {
		java := &worker{side: javaSide, broker: broker.Addrs()[0], dir: dir}
		if c.Java, err = b.runSide(ctx, &c, java); err != nil {
			return c, err
		}
	}
	c.Go, err = b.runSide(ctx, &c, &worker{side: goSide, broker: broker.Addrs()[0], dir: dir})
	return c, err
}

// runSide warms up a worker and measures one round. The first side to run chooses the number of
// records, c.Records, and the second side uses the same number.
func (b *bench) runSide(
	ctx context.Context, c *comparison, w *worker,
) (u measure.Usage, err error) {
	load := newWorkload(c.Workload)
	defer load.close()
	defer w.stop()
	if err := w.start(ctx, b); err != nil {
		return u, err
	}
	if err := load.open(ctx, w); err != nil {
		return u, err
	}
	phase := "warm-up"
	round := func(records int64) (u measure.Usage, err error) {
		want := newDigest()
		if err := load.prepare(ctx, records, want); err != nil {
			return u, fmt.Errorf("generate input: %w", err)
		}
		side := &measure.Contender[measure.Usage]{Name: w.side,
			Turn: func(ctx context.Context) (measure.Usage, error) { return w.round(ctx, want) }}
		label := fmt.Sprintf("%s, %s, %d records", c.Workload, phase, records)
		if err := measure.Round(ctx, b.Progress, label, side); err != nil {
			return u, err
		}
		return side.Last(), nil
	}
	switch {
	case c.Workload == transactionName:
		c.Records = b.transactionRows
	case c.Records == 0:
		c.Records, err = b.WarmUp(round)
	default: // the Go side needs only one warm-up round, to reach its steady heap size
		_, err = round(c.Records)
	}
	if phase = "measured"; err != nil {
		return u, err
	}
	return round(c.Records)
}
