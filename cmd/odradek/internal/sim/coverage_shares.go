package sim

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/sim/campaign"
)

// reportShares implements `sim coverage --shares`. With up to 100 seeds of each workload, about two
// thirds of the branches were reached in 2% of a workload's runs. With so few seeds, a branch near
// that share can fall on either side.
func (r *coverageRun) reportShares(ctx context.Context) error {
	source, err := loadSource(ctx, r.root, r.packages)
	if pattern, ok := errors.AsType[noPackageError](err); ok {
		return noPackages(string(pattern))
	}
	if err != nil {
		return clierr.Wrap("read the checkout", err)
	}
	if len(source.Branches) == 0 {
		return cli.Usagef("%s has no probe and no error or retry branch",
			strings.Join(r.packages, " and "))
	}
	var tallies []tally
	if len(r.load) > 0 {
		tallies, err = loadTallies(r.load)
	} else {
		tallies, err = inScratchDir(ctx, func(ctx context.Context, dir string) ([]tally, error) {
			return r.measureShares(ctx, source, dir)
		})
	}
	if err != nil {
		return err
	}
	report := source.Report(tallies)
	defer warnAboutShares(r.console.Err, report, tallies) // below the long report
	if *r.asJSON {
		return printSharesJSON(r.console, report)
	}
	return printShares(r.console, report)
}

// warnAboutShares reports what limits the meaning of the figures.
func warnAboutShares(w io.Writer, report *reachReport, tallies []tally) {
	for _, t := range report.Skipped {
		fmt.Fprintf(w, "warning: skipped %s where another measurement has some of the same runs\n", t)
	}
	for _, t := range tallies {
		if t.Failed > 0 {
			fmt.Fprintf(w, "warning: %d of %d runs failed: odradek sim run %s\n", t.Failed, t.Runs, t)
		}
	}
	unmeasured := func(s branchShare) bool { return s.Status == statusNotMeasured }
	if slices.ContainsFunc(report.Shares, unmeasured) {
		fmt.Fprintln(w, "warning: some branches were not measured: the saved runs are for other "+
			"packages, or the code has changed")
	}
}

func loadTallies(names []string) (tallies []tally, err error) {
	for _, name := range names {
		more, err := readTallyFile(name)
		if err != nil {
			return nil, err
		}
		if len(more) == 0 {
			return nil, &cli.Error{Message: name + " has no measurements",
				Hint: "--save writes one when all seeds of a workload and node count have run"}
		}
		tallies = append(tallies, more...)
	}
	return tallies, nil
}

func readTallyFile(name string) ([]tally, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, cli.FileError(err)
	}
	tallies, err := decodeTallies(bytes.NewReader(text))
	if err != nil {
		return nil, &cli.Error{Message: name + ": " + err.Error(), Cause: err,
			Hint: "if --save wrote this file, delete that line; the other lines remain usable"}
	}
	return tallies, nil
}

// openSaved opens the file of --save. It refuses a file that --load could not read afterwards.
func openSaved(name string) (*os.File, error) {
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
		if _, err := readTallyFile(name); err != nil {
			return nil, err
		}
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, cli.FileError(err)
	}
	return file, nil
}

// measureShares runs the campaigns on an instrumented build. It saves each as soon as it ends.
func (r *coverageRun) measureShares(ctx context.Context, source *reachSource,
	dir string) (tallies []tally, err error) {
	var saved *os.File
	if r.save != "" {
		if saved, err = openSaved(r.save); err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, saved.Close()) }()
	}
	fmt.Fprintf(r.console.Err, "Building with counters in %d branches\n", len(source.Branches))
	m := &reachMeasurement{Source: source, First: r.first, Last: r.last, Jobs: r.jobs}
	if m.Jobs <= 0 {
		m.Jobs = runtime.GOMAXPROCS(0)
	}
	if m.Runner, err = source.Build(ctx, dir); err != nil {
		return nil, clierr.Wrap("build the simulator", err)
	}
	campaigns := r.campaigns(campaign.Workloads(), []int{1, 3})
	bar, runs := cli.NewProgress(r.console), 0
	m.Done = func(c reachCampaign, run reachRun) {
		if runs++; run.Failure != "" {
			bar.Clear()
			fmt.Fprintf(r.console.Err, "fail: odradek sim run --seed %d %s\n  %s\n", run.Seed, c,
				run.Failure)
		}
		bar.Show(func() string {
			return fmt.Sprintf("%d of %d runs", runs, uint64(len(campaigns))*(r.last-r.first+1))
		})
	}
	for _, c := range campaigns {
		tally, err := m.Measure(ctx, c)
		if bar.Clear(); err == nil && saved != nil {
			err = writeTally(saved, tally)
		}
		if err != nil {
			return nil, clierr.Wrap("measure the shares", err)
		}
		fmt.Fprintf(r.console.Err, "%s: %d runs reached %d branches\n", c, tally.Runs,
			tally.BranchesReached())
		tallies = append(tallies, tally)
	}
	return tallies, nil
}

// printShares prints the branches that miss the target, and then a summary by kind.
func printShares(c *cli.Console, r *reachReport) error {
	const all = branchKind("all")
	counts := map[branchKind]map[reachStatus]int{}
	for _, kind := range append(branchKinds(), all) {
		counts[kind] = map[reachStatus]int{}
	}
	for _, s := range r.Shares {
		counts[s.Kind][s.Status]++
		if counts[all][s.Status]++; s.Status == statusReached {
			continue
		}
		share := "never reached"
		if s.Status == statusNotMeasured {
			share = string(s.Status)
		} else if s.Hits > 0 {
			share = fmt.Sprintf("%d of %d runs of %s", s.Hits, s.Runs, s.Best)
		}
		if s.Reason != "" {
			share += fmt.Sprintf("; %s: %s", s.Status, s.Reason)
		}
		fmt.Fprintf(c.Out, "%s:%d: %s: %s (%s)\n", s.File, s.Line, s.Function, s.Code, share)
	}
	for _, rule := range r.Stale {
		fmt.Fprintf(c.Out, "%s:%d: stale rule (it explains no rare branch): %s\n", reasonsFile,
			rule.Line, rule.Text)
	}
	fmt.Fprintln(c.Out)
	table := &cli.Table{Columns: []string{"kind", "branches",
		fmt.Sprintf("reached in %d%% of runs", targetPercent), "unreachable", "not yet",
		"unexplained", "not measured"}}
	for _, kind := range append(branchKinds(), all) {
		n, total := counts[kind], 0
		for _, count := range n {
			total += count
		}
		table.Add(string(kind), total, n[statusReached], n[statusUnreachable], n[statusNotYet],
			n[statusUnexplained], n[statusNotMeasured])
	}
	return c.Print(table, false)
}

// shareLine is a branch in the output of `sim coverage --shares --json`.
type shareLine struct {
	File        string      `json:"file"`
	Line        int         `json:"line"`
	Function    string      `json:"function"`
	Kind        branchKind  `json:"kind"`
	Code        string      `json:"code"`
	Status      reachStatus `json:"status"`
	RunsReached int         `json:"runs_reached"`
	Runs        int         `json:"runs,omitempty"`
	Workload    string      `json:"workload,omitempty"`
	Nodes       int         `json:"nodes,omitempty"`
	Reason      string      `json:"reason,omitempty"`
}

func printSharesJSON(c *cli.Console, r *reachReport) error {
	var lines []any
	for _, s := range r.Shares {
		lines = append(lines, shareLine{s.File, s.Line, s.Function, s.Kind, s.Code, s.Status, s.Hits,
			s.Runs, s.Best.Workload, s.Best.Nodes, s.Reason})
	}
	for _, rule := range r.Stale {
		lines = append(lines, coverageLine{File: reasonsFile, Line: rule.Line,
			Reason: rule.Reason, Stale: true})
	}
	return printJSONLines(c, lines)
}

func printJSONLines[T any](c *cli.Console, lines []T) error {
	encoder := json.NewEncoder(c.Out)
	encoder.SetEscapeHTML(false)
	for _, line := range lines {
		if err := encoder.Encode(line); err != nil {
			return err
		}
	}
	return nil
}
