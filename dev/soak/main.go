package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"odradek/core/base/units"
	"odradek/sim/seedrun"
)

type options struct {
	time       time.Duration
	jobs       int
	list, json bool
}

func main() {
	var o options
	flag.DurationVar(&o.time, "time", 5*time.Minute, "how long to start new rounds")
	flag.IntVar(&o.jobs, "jobs", runtime.GOMAXPROCS(0), "the number of parallel rounds")
	flag.BoolVar(&o.list, "list", false, "print the tests instead of running them")
	flag.BoolVar(&o.json, "json", false, "print the list or the results as JSON")
	flag.Parse()
	if o.time <= 0 || o.jobs <= 0 {
		fmt.Fprintln(os.Stderr, "soak: --time and --jobs must be positive")
		os.Exit(2)
	}
	patterns := flag.Args()
	if len(patterns) == 0 {
		patterns = []string{"./..."}
	}
	// Each of these signals would otherwise leave the test binaries behind.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM,
		syscall.SIGHUP, syscall.SIGPIPE)
	err := run(ctx, o, patterns)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, patterns []string) error {
	for _, pattern := range patterns {
		if strings.HasPrefix(pattern, "-") {
			return fmt.Errorf("put %s before the packages", pattern)
		}
	}
	tests, err := Find(ctx, patterns...)
	if err != nil {
		return err
	}
	if len(tests) == 0 {
		return fmt.Errorf("no test in %s has a soak directive", strings.Join(patterns, " "))
	}
	if o.list {
		return printTests(tests, o.json)
	}
	scratch, err := os.MkdirTemp("", "soak-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	fmt.Fprintf(os.Stderr, "soak: building %s\n", units.Plural(int64(len(tests)), "test"))
	binaries, err := seedrun.GoTool{Scratch: scratch}.BuildTests(ctx, nil, Dirs(tests))
	if err != nil {
		return err
	}
	schedule := NewSchedule(tests, rand.Uint64())
	err = runRounds(ctx, o, schedule, binaries)
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	return errors.Join(err, printTallies(schedule.Tallies, o.json), verdict(schedule.Tallies))
}

func printTests(tests []Test, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(os.Stdout).Encode(tests)
	}
	for _, t := range tests {
		fmt.Println(t)
	}
	return nil
}

func printTallies(tallies []*Tally, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(os.Stdout).Encode(tallies)
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PACKAGE\tTEST\tROUNDS\tCPU")
	for _, t := range tallies {
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\n", t.Dir, t.Name, t.Rounds, units.Elapsed(t.CPU))
	}
	return table.Flush()
}

// verdict returns an error unless every test has run and passed.
func verdict(tallies []*Tally) error {
	var problems []error
	var omitted int64
	for _, t := range tallies {
		if t.Replay != "" {
			problems = append(problems, fmt.Errorf("%s failed: %s", t.Name, t.Replay))
		}
		if t.Rounds == 0 {
			omitted++
		}
	}
	if omitted > 0 {
		problems = append(problems, fmt.Errorf("%s did not run; allow more time or name packages",
			units.Plural(omitted, "test")))
	}
	return errors.Join(problems...)
}
