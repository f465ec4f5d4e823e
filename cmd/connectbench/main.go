package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/measure"
)

// bench holds the flags and resources of one invocation.
type bench struct {
	workloads               []string
	kafkaJars, debeziumJars string
	javaOptions, odradek    string
	warmUpTime, measureTime time.Duration
	transactionRows         int64
	goOnly, json            bool

	dir      string // temporary
	progress io.Writer
	started  time.Time
}

func main() { measure.Main("connectbench", run) }

func run(ctx context.Context, args []string, stdout, stderr io.Writer) (err error) {
	b := &bench{progress: stderr, started: time.Now()}
	if err := b.parseFlags(args); err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp("", "connectbench"); err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)
	if b.odradek == "" {
		b.odradek = filepath.Join(b.dir, "odradek")
		fmt.Fprintln(b.progress, "building odradek")
		build := exec.CommandContext(ctx, "go", "build", "-o", b.odradek, "odradek/cmd/odradek")
		if output, err := build.CombinedOutput(); err != nil {
			return fmt.Errorf("build odradek; run in a checkout, or set --odradek: %w\n%s", err, output)
		}
	}
	comparisons, err := b.compareAll(ctx)
	if b.json {
		return errors.Join(err, json.NewEncoder(stdout).Encode(comparisons))
	}
	fmt.Fprint(stdout, measure.TableHeader("Workload", "Records"))
	for _, c := range comparisons {
		fmt.Fprint(stdout, measure.TableRow(c.Records, c.Go, c.Java, c.Workload, fmt.Sprint(c.Records)))
	}
	return err
}

func (b *bench) parseFlags(args []string) error {
	names := []string{changesName, snapshotName, mirrorName, transactionName}
	f := pflag.NewFlagSet("connectbench", pflag.ContinueOnError)
	f.SetOutput(b.progress)
	f.StringSliceVar(&b.workloads, "workloads", names, "workloads to run")
	f.StringVar(&b.kafkaJars, "kafka-classpath", os.Getenv(measure.ClassPathVariable),
		"class path with the jars of Apache Kafka (or $"+measure.ClassPathVariable+")")
	f.StringVar(&b.debeziumJars, "debezium-classpath", "",
		"class path with the jars of Debezium's PostgreSQL connector")
	f.StringVar(&b.javaOptions, "java-options", measure.JavaOptionsDefault, "JVM options")
	f.StringVar(&b.odradek, "odradek", "", "measure this `BINARY`, and do not build one")
	f.DurationVar(&b.warmUpTime, "warm-up", 30*time.Second, "Java's least warm-up time per workload")
	f.DurationVar(&b.measureTime, "measure", 5*time.Second,
		"Java's approximate time for the measured round")
	f.Int64Var(&b.transactionRows, "transaction-rows", 1_000_000, "rows in the large transaction")
	f.BoolVar(&b.goOnly, "go-only", false, "run without Java")
	f.BoolVar(&b.json, "json", false, "print JSON instead of Markdown")
	switch err := f.Parse(args); {
	case err != nil:
		return err
	case f.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; quote a class path that contains *", f.Arg(0))
	case b.warmUpTime < 0 || b.transactionRows <= 0:
		return errors.New("--warm-up must not be negative, and --transaction-rows must be positive")
	case b.measureTime <= 0 || b.measureTime > measure.RoundTimeMax:
		return fmt.Errorf("--measure must be positive and at most %v", measure.RoundTimeMax)
	case !b.goOnly && b.kafkaJars == "":
		return errors.New("set --kafka-classpath, or pass --go-only")
	case !b.goOnly && b.debeziumJars == "" &&
		(slices.Contains(b.workloads, changesName) || slices.Contains(b.workloads, snapshotName)):
		return errors.New("set --debezium-classpath, or pass --go-only or --workloads mirror")
	}
	if err := measure.CheckList("--workloads", b.workloads, names); err != nil {
		return err
	}
	if runtime.GOOS != "linux" {
		return errors.New("the measurements need Linux's /proc")
	}
	return nil
}
