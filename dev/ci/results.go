package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"
)

const resultsFile = "results.json"

type status string

const (
	notRun      status = "not run"
	passed      status = "passed"
	failed      status = "failed"
	timedOut    status = "timed out"
	interrupted status = "interrupted"
)

// target is a make target and its result.
type target struct {
	Name string `json:"name"`
	// Packages, unless empty, limits the target to these directories.
	Packages   []string `json:"packages,omitempty"`
	Background bool     `json:"background"`
	Status     status   `json:"status"`
	// Earlier is true if the result is that of an earlier run.
	Earlier    bool `json:"earlier,omitempty"`
	Seconds    int  `json:"seconds"`
	CPUSeconds int  `json:"cpu_seconds"`
	// BudgetSeconds is the CPU time to expect, or 0. It depends on the machine, so it fails nothing.
	BudgetSeconds int `json:"budget_seconds,omitempty"`
}

func (t *target) commandLine() string {
	if len(t.Packages) == 0 {
		return "make " + t.Name
	}
	return fmt.Sprintf("make %s PACKAGES='%s'", t.Name, strings.Join(t.Packages, " "))
}

// loadResults gives each target its last result, if it then ran with the same packages.
func loadResults(dir string, targets []*target) error {
	path := filepath.Join(dir, resultsFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var last []target
	if err := json.Unmarshal(text, &last); err != nil {
		return fmt.Errorf("read %s: %w; delete it to run every target", path, err)
	}
	for _, t := range targets {
		for _, old := range last {
			if old.commandLine() == t.commandLine() && old.Status != notRun {
				t.Status = old.Status
				t.Seconds, t.CPUSeconds = old.Seconds, old.CPUSeconds
				t.Earlier = true
			}
		}
	}
	return nil
}

func saveResults(dir string, targets []*target) error {
	text, err := json.MarshalIndent(targets, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, resultsFile), append(text, '\n'), 0o644)
}

func printTable(out io.Writer, targets []*target, elapsed time.Duration) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nTARGET\tRESULT\t  TIME\t   CPU\tBUDGET")
	cpu, budget := 0, 0
	for _, t := range targets {
		result := string(t.Status)
		if t.Earlier {
			result += " earlier"
		} else {
			cpu += t.CPUSeconds
			budget += t.BudgetSeconds
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", t.Name, result, clock(t.Seconds),
			clock(t.CPUSeconds), describeBudget(t.CPUSeconds, t.BudgetSeconds))
	}
	fmt.Fprintf(table, "this run\t\t%s\t%s\t%s\n", clock(int(elapsed.Seconds())), clock(cpu),
		describeBudget(cpu, budget))
	return table.Flush()
}

func clock(seconds int) string { return fmt.Sprintf("%3d:%02d", seconds/60, seconds%60) }

func describeBudget(used, budget int) string {
	switch {
	case budget == 0:
		return ""
	case used > budget:
		return clock(budget) + " exceeded"
	}
	return clock(budget)
}
