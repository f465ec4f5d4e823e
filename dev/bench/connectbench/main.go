package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"odradek/jepsen/measure"
)

// bench holds the flags and resources of one invocation.
type bench struct {
	measure.Bench
	workloads             []string
	debeziumJars, odradek string
	baseline              string
	transactionRows       int64
}

func main() { measure.Main("connectbench", run) }

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	b := &bench{Bench: measure.Bench{WarmUpTime: 30 * time.Second, MeasureTime: 5 * time.Second}}
	if err := b.parseFlags(args, stderr); err != nil {
		return err
	}
	return b.Run(ctx, stdout, b.build, b.compareAll)
}

func (b *bench) parseFlags(args []string, stderr io.Writer) error {
	names := []string{changesName, snapshotName, mirrorName, transactionName}
	f := b.Flags("connectbench", "workload", stderr)
	f.StringSliceVar(&b.workloads, "workloads", names, "workloads to run")
	f.StringVar(&b.debeziumJars, "debezium-classpath", "",
		"class path with the jars of Debezium's PostgreSQL connector")
	f.StringVar(&b.odradek, "odradek", "", "measure this `BINARY`, and do not build one")
	f.StringVar(&b.baseline, "baseline", "",
		"compare with another version's `BINARY` instead of Java, and add a workload per connector")
	f.Int64Var(&b.transactionRows, "transaction-rows", 1_000_000, "rows in the large transaction")
	switch err := b.Parse(f, args); {
	case err != nil:
		return err
	case b.transactionRows <= 0:
		return errors.New("--transaction-rows must be positive")
	case b.baseline != "":
		names = []string{changesName, snapshotName, mirrorName, originsName,
			fileSourceName, fileSinkName, postgresSinkName, httpSinkName, s3SinkName}
		if !f.Changed("workloads") {
			b.workloads = names
		}
	case !b.GoOnly && b.ClassPath == "":
		return errors.New("set --kafka-classpath, or pass --go-only")
	case !b.GoOnly && b.debeziumJars == "" &&
		(slices.Contains(b.workloads, changesName) || slices.Contains(b.workloads, snapshotName)):
		return errors.New("set --debezium-classpath, or pass --go-only or --workloads mirror")
	}
	return measure.CheckList("--workloads", b.workloads, names)
}

// build compiles odradek, unless --odradek names a binary.
func (b *bench) build(ctx context.Context) error {
	if b.odradek != "" {
		return nil
	}
	b.odradek = filepath.Join(b.Dir, "odradek")
	b.Progress("building odradek")
	build := exec.CommandContext(ctx, "go", "build", "-o", b.odradek, "odradek/cmd/odradek")
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build odradek; run in a checkout, or set --odradek: %w\n%s", err, output)
	}
	return nil
}
