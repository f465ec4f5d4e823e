package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/measure"
	"odradek/cmd/streamsbench/internal/workload"
)

// bench holds the flags and resources of one invocation.
type bench struct {
	queries, stores         []string
	classPath, javaOptions  string
	warmUpTime, measureTime time.Duration
	growthKeys              int64
	seed                    uint64
	goOnly, json            bool
	appDir, profileDir      string

	dir         string // temporary
	javaCommand []string
	progress    io.Writer
	started     time.Time
}

func main() { measure.Main("streamsbench", run) }

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	b := &bench{progress: stderr, started: time.Now()}
	if err := b.parseFlags(args); err != nil {
		return err
	}
	var err error
	if b.dir, err = os.MkdirTemp("", "streamsbench"); err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)
	if !b.goOnly {
		if err := b.compileJava(ctx); err != nil {
			return err
		}
	}
	if err := b.compileGo(ctx); err != nil {
		return err
	}
	r, err := b.measure(ctx)
	if b.json {
		return errors.Join(err, json.NewEncoder(stdout).Encode(r))
	}
	fmt.Fprint(stdout, r.markdown())
	return err
}

func (b *bench) parseFlags(args []string) error {
	var names []string
	for _, q := range workload.Queries {
		names = append(names, q.Name)
	}
	stores := []string{workload.MemoryStore, workload.DiskStore}
	f := pflag.NewFlagSet("streamsbench", pflag.ContinueOnError)
	f.SetOutput(b.progress)
	f.StringSliceVar(&b.queries, "queries", names, "queries to run")
	f.StringSliceVar(&b.stores, "stores", stores, "kinds of store; disk is Pebble and RocksDB")
	f.StringVar(&b.classPath, "kafka-classpath", os.Getenv(measure.ClassPathVariable),
		"class path with the jars of Apache Kafka (or $"+measure.ClassPathVariable+")")
	f.StringVar(&b.javaOptions, "java-options", measure.JavaOptionsDefault, "JVM options")
	f.DurationVar(&b.warmUpTime, "warm-up", 20*time.Second, "Java's least warm-up time per query")
	f.DurationVar(&b.measureTime, "measure", 4*time.Second,
		"Java's approximate time for the measured round")
	f.Int64Var(&b.growthKeys, "growth-keys", 200_000, "new keys in each of growth's ten rounds")
	f.Uint64Var(&b.seed, "seed", 1, "seed of the input")
	f.BoolVar(&b.goOnly, "go-only", false, "run without Java, and so without comparing outputs")
	f.BoolVar(&b.json, "json", false, "print JSON instead of Markdown")
	f.StringVar(&b.profileDir, "profile", "", "write the Go application's profiles to `DIR`")
	f.StringVar(&b.appDir, "go-apps", "", "use memoryapp and diskapp in `DIR`, and do not build them")
	switch err := f.Parse(args); {
	case err != nil:
		return err
	case f.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; quote a class path that contains *", f.Arg(0))
	case b.warmUpTime < 0 || b.growthKeys <= 0:
		return errors.New("--warm-up must not be negative, and --growth-keys must be positive")
	case b.measureTime <= 0 || b.measureTime > measure.RoundTimeMax:
		return fmt.Errorf("--measure must be positive and at most %v", measure.RoundTimeMax)
	case runtime.GOOS != "linux":
		return errors.New("the measurements need Linux's /proc")
	}
	return errors.Join(measure.CheckList("--queries", b.queries, names),
		measure.CheckList("--stores", b.stores, stores))
}

// measure continues after a failed query, and reports the others.
func (b *bench) measure(ctx context.Context) (r report, failures error) {
	measureOne := func(t *testbed) (err error) {
		if t.query.Name == workload.Growth {
			r.Growth, err = b.grow(ctx, t)
			return err
		}
		c, err := b.compare(ctx, t)
		if err == nil {
			r.Comparisons = append(r.Comparisons, c)
		}
		return err
	}
	for _, q := range workload.Queries {
		stores := b.stores
		if q.OnlyStore != "" {
			stores = []string{q.OnlyStore}
		}
		for _, store := range stores {
			if slices.Contains(b.queries, q.Name) && ctx.Err() == nil {
				failures = errors.Join(failures, b.withTestbed(ctx, q, store, measureOne))
			}
		}
	}
	return r, errors.Join(failures, ctx.Err())
}
