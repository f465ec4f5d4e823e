package main

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"odradek/dev/bench/streamsbench/internal/workload"
	"odradek/jepsen/measure"
)

// bench holds the flags and resources of one invocation.
type bench struct {
	measure.Bench
	queries, stores    []string
	growthKeys         int64
	seed               uint64
	appDir, profileDir string
	baselineDir        string
	backlogEvents      int
	backlogTimeMax     time.Duration

	javaCommand []string
}

func main() { measure.Main("streamsbench", run) }

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	b := &bench{Bench: measure.Bench{WarmUpTime: 20 * time.Second, MeasureTime: 4 * time.Second}}
	if err := b.parseFlags(args, stderr); err != nil {
		return err
	}
	return b.Run(ctx, stdout, b.compile, b.measure)
}

func (b *bench) compile(ctx context.Context) error {
	selected := func(q workload.Query) bool { return slices.Contains(b.queries, q.Name) }
	if !slices.ContainsFunc(workload.Queries, selected) {
		return nil // the shapes run in this process
	}
	if !b.GoOnly && b.baselineDir == "" {
		if err := b.compileJava(ctx); err != nil {
			return err
		}
	}
	return b.compileGo(ctx)
}

func (b *bench) parseFlags(args []string, stderr io.Writer) error {
	var names []string
	for _, q := range workload.Queries {
		names = append(names, q.Name)
	}
	for _, s := range shapes {
		names = append(names, s.name)
	}
	stores := []string{workload.MemoryStore, workload.DiskStore}
	f := b.Flags("streamsbench", "query", stderr)
	f.Lookup("go-only").Usage += ", and so without comparing outputs"
	f.StringSliceVar(&b.queries, "queries", names, "queries to run")
	f.StringSliceVar(&b.stores, "stores", stores, "kinds of store; disk is Pebble and RocksDB")
	f.Int64Var(&b.growthKeys, "growth-keys", 200_000, "new keys in each of growth's ten rounds")
	f.IntVar(&b.backlogEvents, "backlog", 10_000, "events in a comparison with ArrivalOrder")
	f.DurationVar(&b.backlogTimeMax, "backlog-timeout", 10*time.Second,
		"time limit of each run in such a comparison")
	f.Uint64Var(&b.seed, "seed", 1, "seed of the input")
	f.StringVar(&b.profileDir, "profile", "", "write the Go application's profiles to `DIR`")
	f.StringVar(&b.appDir, "go-apps", "", "use memoryapp and diskapp in `DIR`, and do not build them")
	f.StringVar(&b.baselineDir, "baseline-apps", "",
		"compare with another version's memoryapp and diskapp in `DIR`, instead of with Java")
	if err := b.Parse(f, args); err != nil {
		return err
	}
	if b.growthKeys <= 0 {
		return errors.New("--growth-keys must be positive")
	}
	if b.backlogEvents <= 0 || b.backlogTimeMax <= 0 {
		return errors.New("--backlog and --backlog-timeout must be positive")
	}
	return errors.Join(measure.CheckList("--queries", b.queries, names),
		measure.CheckList("--stores", b.stores, stores))
}

// measure runs the selected queries. It continues after a failure, and reports the queries that
// succeeded.
func (b *bench) measure(ctx context.Context) (_ measure.Report, failures error) {
	var r report
	measureOne := func(t *testbed) (err error) {
		if t.query.Name == workload.Growth {
			r.Growth, err = b.grow(ctx, t)
			return err
		} else if b.baselineDir != "" {
			return b.withTestbed(ctx, t.query, t.store, func(theirs *testbed) error {
				c, err := b.compareBuilds(ctx, t, theirs)
				if err == nil {
					r.Baseline = append(r.Baseline, c)
				}
				return err
			})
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
	for _, s := range shapes {
		if slices.Contains(b.queries, s.name) && ctx.Err() == nil {
			c, err := b.compareOrders(ctx, s)
			if err == nil {
				r.Ordering = append(r.Ordering, c)
			}
			failures = errors.Join(failures, err)
		}
	}
	return r, errors.Join(failures, ctx.Err())
}
