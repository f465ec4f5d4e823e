package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"odradek/jepsen/measure"
)

const (
	changesName     = "changes"
	snapshotName    = "snapshot"
	mirrorName      = "mirror"
	transactionName = "transaction"

	// These workloads have no Java side. All but the last have the name of their connector.
	fileSourceName   = "file-source"
	fileSinkName     = "file-sink"
	postgresSinkName = "postgres-sink"
	httpSinkName     = "http-sink"
	s3SinkName       = "s3-sink"
	// originsName is the mirror of records whose schema ID means another schema in the target.
	originsName = "mirror-origins"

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
		mirrorName: new(mirror), transactionName: new(transaction), fileSourceName: new(fileSource),
		originsName:      &mirror{withSchemas: true},
		fileSinkName:     &sink{class: name, openTarget: (*sink).openFile},
		postgresSinkName: &sink{class: name, openTarget: (*sink).openPostgres},
		httpSinkName:     &sink{class: name, openTarget: (*sink).openHTTP},
		s3SinkName:       &sink{class: name, openTarget: (*sink).openS3},
	}[name]
}

// comparison holds the results of one workload's measured round.
type comparison struct {
	Workload string        `json:"workload"`
	Records  int64         `json:"records"`
	Go       measure.Usage `json:"go"`
	Java     measure.Usage `json:"java,omitzero"`
}

type report []comparison

// Markdown formats the results as a table.
func (r report) Markdown() string {
	table := measure.TableHeader("Workload", "Records")
	for _, c := range r {
		table += measure.TableRow(c.Records, c.Go, c.Java, c.Workload, fmt.Sprint(c.Records))
	}
	return table
}

func (b *bench) compareAll(ctx context.Context) (measure.Report, error) {
	if b.baseline != "" {
		return runEach[regressions](ctx, b.workloads, b.compareBuilds)
	}
	return runEach[report](ctx, b.workloads, b.compare)
}

// runEach runs every workload. It continues after a failure, and reports the workloads that
// succeeded.
func runEach[Rows ~[]Row, Row any](
	ctx context.Context, workloads []string, run func(context.Context, string) (Row, error),
) (all Rows, failures error) {
	for _, name := range workloads {
		if c, err := run(ctx, name); err == nil {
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
	c.Go, err = b.runSide(ctx, &c,
		&worker{side: goSide, binary: b.odradek, broker: broker.Addrs()[0], dir: dir})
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
		side := &measure.Contender[measure.Usage]{Name: w.side,
			Turn: func(ctx context.Context) (measure.Usage, error) { return turn(ctx, w, load, records) }}
		label := roundLabel(c.Workload, phase, records)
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

func roundLabel(workload, phase string, records int64) string {
	return fmt.Sprintf("%s, %s, %d records", workload, phase, records)
}

// turn generates input for a paused worker, and measures how it processes that.
func turn(ctx context.Context, w *worker, load workload, records int64) (measure.Usage, error) {
	want := newDigest()
	if err := load.prepare(ctx, records, want); err != nil {
		return measure.Usage{}, fmt.Errorf("generate input: %w", err)
	}
	if s, ok := load.(*sink); ok {
		return s.round(ctx)
	}
	return w.round(ctx, want)
}
