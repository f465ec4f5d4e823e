package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

type options struct {
	dir                    string
	foreground, background string
	budgets                string
	only                   string
	since                  string
	failed, list, json     bool
	timeout                time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.dir, "dir", "bin/_ci/ci", "the `directory` for logs and "+resultsFile)
	flag.StringVar(&o.foreground, "foreground", "", "the `targets` that use real time")
	flag.StringVar(&o.background, "background", "", "the CPU-bound `targets`")
	flag.StringVar(&o.budgets, "budgets", "", "the CPU time to expect, as a list of `NAME=MINUTES`")
	flag.StringVar(&o.only, "only", "", "run only these `targets`")
	flag.StringVar(&o.since, "since", "", "run only what the changes since this `commit` can affect")
	flag.BoolVar(&o.failed, "failed", false, "skip the targets that passed in the last run")
	flag.BoolVar(&o.list, "list", false, "print the selected targets instead of running them")
	flag.BoolVar(&o.json, "json", false, "print the list or the results as JSON, and logs to stderr")
	flag.DurationVar(&o.timeout, "timeout", 2*time.Hour, "the time after which a target is hung")
	flag.Parse()
	if flag.NArg() > 0 || o.foreground+o.background == "" {
		fmt.Fprintln(os.Stderr, "ci: run a make target such as `make ci`; -h lists the flags")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(),
		os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	err := run(ctx, o, os.Stdout, os.Stderr)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "ci:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, stdout, stderr io.Writer) error {
	targets, err := plan(o)
	if err != nil {
		return err
	}
	selected, err := selectTargets(targets, o)
	if err != nil {
		return err
	}
	if len(selected) == 0 && o.failed && len(targets) > 0 {
		// Success would vouch for changes that were made after the last run.
		return errors.New("no target is left to rerun; omit FAILED=1 to check the current tree")
	}
	if len(selected) == 0 {
		fmt.Fprintf(stderr, "ci: the changes since %s affect no selected target\n", o.since)
	}
	if o.list && o.json {
		return json.NewEncoder(stdout).Encode(selected)
	}
	if o.list {
		for _, t := range selected {
			fmt.Fprintln(stdout, t.commandLine())
		}
		return nil
	}

	r := &runner{dir: o.dir, timeout: o.timeout, all: targets, out: stdout}
	if o.json {
		r.out = stderr
	}
	start := time.Now()
	if err := r.run(ctx, selected); err != nil {
		return err
	}
	if o.json {
		err = json.NewEncoder(stdout).Encode(targets)
	} else if len(targets) > 0 {
		err = printTable(stdout, targets, time.Since(start))
	}
	return errors.Join(err, verdict(selected, o.dir))
}

// plan returns the targets of the tier. For a partial run they have their earlier results.
func plan(o options) (targets []*target, err error) {
	budgets, err := parseBudgets(o.budgets)
	if err != nil {
		return nil, err
	}
	for _, name := range strings.Fields(o.foreground) {
		targets = append(targets, &target{Name: name, Status: notRun, BudgetSeconds: budgets[name]})
	}
	for _, name := range strings.Fields(o.background) {
		targets = append(targets,
			&target{Name: name, Status: notRun, BudgetSeconds: budgets[name], Background: true})
	}
	if o.since != "" {
		targets, err = affectedSince(o.since, targets)
		if err != nil {
			return nil, err
		}
	}
	if o.failed || o.only != "" {
		err = loadResults(o.dir, targets)
	}
	return targets, err
}

// parseBudgets converts a list of NAME=MINUTES to seconds by name.
func parseBudgets(list string) (map[string]int, error) {
	budgets := map[string]int{}
	for _, word := range strings.Fields(list) {
		name, value, _ := strings.Cut(word, "=")
		minutes, err := strconv.Atoi(value)
		if err != nil {
			return nil, fmt.Errorf("invalid budget %q: use NAME=MINUTES", word)
		}
		budgets[name] = 60 * minutes
	}
	return budgets, nil
}

// selectTargets applies -only and -failed.
func selectTargets(targets []*target, o options) ([]*target, error) {
	known := strings.Fields(o.foreground + " " + o.background)
	only := strings.Fields(strings.ReplaceAll(o.only, ",", " "))
	for _, name := range only {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("unknown target %q: choose from %s", name, strings.Join(known, ", "))
		}
	}
	selected := []*target{}
	for _, t := range targets {
		named := len(only) == 0 || slices.Contains(only, t.Name)
		done := o.failed && t.Status == passed
		if named && !done {
			selected = append(selected, t)
		}
	}
	return selected, nil
}

func verdict(selected []*target, dir string) error {
	var names []string
	for _, t := range selected {
		if t.Status != passed {
			names = append(names, t.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("%s did not pass; the logs are in %s, and the same make command with FAILED=1 "+
		"reruns only these", strings.Join(names, ", "), dir)
}
