package bench

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

// The targets that the column "missed" refers to.
const (
	waitTarget  = 100 * time.Millisecond
	ratioTarget = 12
)

// stepCPUMin is the CPU time at 10N below which the ratio of a step is mostly noise.
const stepCPUMin = 200 * time.Millisecond

var (
	errTimeout = errors.New("the row exceeded --timeout")
	errSkipped = errors.New("the broker has no metrics listener")
)

// trialResult holds the measurements of a trial. If err is set, they cover only a part of the
// script. A measurement is zero if the trial did not take it.
type trialResult struct {
	size int
	err  error
	// note is the script's remark on work that the broker may decline without an error.
	note  string
	steps []step
	// restart covers the time from the start of the process until the state is served again.
	restart growthUsage
	waits   waits
	retries int64
	// fenced is nil if it is unknown.
	fenced *bool
}

// step is a measured part of a script.
type step struct {
	name string
	growthUsage
}

func (r *trialResult) failed() bool { return r.err != nil && !errors.Is(r.err, errSkipped) }

func (r *trialResult) wasFenced() bool { return r.fenced != nil && *r.fenced }

func (r *trialResult) status() string {
	_, rejected := errors.AsType[*rejection](r.err)
	switch {
	case r.err == nil:
		return "ok"
	case errors.Is(r.err, errSkipped):
		return "skipped"
	case errors.Is(r.err, errTimeout):
		return "timeout"
	case rejected:
		return "rejected"
	}
	return "failed"
}

func (r *trialResult) detail() string {
	if r.err != nil {
		return r.err.Error()
	}
	return r.note
}

// total returns the usage of all steps together.
func (r *trialResult) total() (total growthUsage) {
	for _, s := range r.steps {
		total.elapsed += s.elapsed
		total.cpu += s.cpu
		total.memoryPeak = max(total.memoryPeak, s.memoryPeak)
	}
	return total
}

// slowestStep returns the step in which the middle of the longest wait lies.
func (r *trialResult) slowestStep() (name string) {
	longest := r.waits.longest()
	for i, s := range r.steps {
		if i == 0 || s.began.Before(longest.Began.Add(longest.Length/2)) {
			name = s.name
		}
	}
	return name
}

// summary returns the result as a line of progress.
func (r *trialResult) summary() string {
	parts := []string{r.status()}
	if length := r.waits.longest().Length; length > 0 {
		parts = append(parts, fmt.Sprintf("longest wait %v ms (%s)", millis(length), r.slowestStep()))
	}
	if r.wasFenced() {
		parts = append(parts, "the broker was fenced")
	}
	if detail := r.detail(); detail != "" {
		parts = append(parts, detail)
	}
	return strings.Join(parts, "; ")
}

// growthRow holds the results of a dimension.
type growthRow struct {
	dimension
	scale float64
	// last is the trial at 10N, unless that at N failed. base is the trial before it, if any.
	base, last trialResult
}

// cell is a named value of a row.
type cell struct {
	column string
	value  any
}

// tabulate returns the table of rows. A brief table fits on a terminal.
func tabulate(rows []growthRow, brief bool) *cli.Table {
	table := &cli.Table{}
	for i, r := range rows {
		cells := r.mainCells()
		if !brief {
			cells = append(cells, r.otherCells()...)
		}
		var values []any
		for _, c := range cells {
			if i == 0 {
				table.Columns = append(table.Columns, c.column)
			}
			values = append(values, c.value)
		}
		table.Add(values...)
	}
	return table
}

func (r *growthRow) mainCells() []cell {
	total := r.last.total()
	return []cell{
		{"dimension", r.name},
		{"size", r.last.size},
		{"result", r.last.status()},
		{"cpu ms", millis(total.cpu)},
		{"cpu ratio", nonZero(r.cpuRatio())},
		{"peak memory", nonZero(total.memoryPeak)},
		{"restart ms", millis(r.last.restart.elapsed)},
		{"restart cpu ms", millis(r.last.restart.cpu)},
		{"restart memory", nonZero(r.last.restart.memoryPeak)},
		{"wait ms", millis(r.slowest().waits.longest().Length)},
		{"fenced", r.fenced()},
		{"missed", r.missed()},
	}
}

func (r *growthRow) otherCells() []cell {
	slowest := r.slowest()
	steepest, stepRatio := r.steepestStep()
	return []cell{
		{"unit", r.unit},
		{"scale", r.scale},
		{"elapsed ms", millis(r.last.total().elapsed)},
		{"base cpu ms", millis(r.base.total().cpu)},
		{"base peak memory", nonZero(r.base.total().memoryPeak)},
		{"memory ratio", nonZero(r.memoryRatio())},
		{"restart cpu ratio", nonZero(r.restartRatio())},
		{"steepest step", nonZero(steepest)},
		{"step cpu ratio", nonZero(stepRatio)},
		{"wait step", nonZero(slowest.slowestStep())},
		{"produce wait ms", millis(slowest.waits[produceWait].Length)},
		{"metadata wait ms", millis(slowest.waits[metadataWait].Length)},
		{"controller wait ms", millis(slowest.waits[controllerWait].Length)},
		{"probe delay ms", millis(slowest.waits[timerDelay].Length)},
		{"retries", r.last.retries},
		{"detail", nonZero(r.last.detail())},
	}
}

// slowest returns the trial with the longer wait.
func (r *growthRow) slowest() *trialResult {
	if r.base.waits.longest().Length > r.last.waits.longest().Length {
		return &r.base
	}
	return &r.last
}

func (r *growthRow) fenced() any {
	if r.base.wasFenced() {
		return true
	}
	return cli.Optional(r.last.fenced)
}

// missed lists the targets that the row does not meet.
func (r *growthRow) missed() []string {
	missed := []string{}
	if r.last.failed() {
		missed = append(missed, "completion")
	}
	if r.slowest().waits.longest().Length >= waitTarget {
		missed = append(missed, "wait")
	}
	if max(r.cpuRatio(), r.memoryRatio(), r.restartRatio()) > ratioTarget {
		missed = append(missed, "ratio")
	}
	if r.base.wasFenced() || r.last.wasFenced() {
		missed = append(missed, "fencing")
	}
	return missed
}

func (r *growthRow) cpuRatio() float64 {
	return r.ratio(func(of *trialResult) float64 { return of.total().cpu.Seconds() })
}

func (r *growthRow) memoryRatio() float64 {
	return r.ratio(func(of *trialResult) float64 { return float64(of.total().memoryPeak) })
}

func (r *growthRow) restartRatio() float64 {
	return r.ratio(func(of *trialResult) float64 { return of.restart.cpu.Seconds() })
}

// steepestStep returns the step with the highest CPU ratio, which the row's total can hide.
func (r *growthRow) steepestStep() (name string, highest float64) {
	for i := range min(len(r.base.steps), len(r.last.steps)) {
		ratio := r.ratio(func(of *trialResult) float64 { return of.steps[i].cpu.Seconds() })
		if ratio > highest && r.last.steps[i].cpu >= stepCPUMin {
			name = r.last.steps[i].name
			highest = ratio
		}
	}
	return name, highest
}

// ratio divides a cost at 10N by that at N. It is zero unless both trials are complete.
func (r *growthRow) ratio(cost func(*trialResult) float64) float64 {
	if r.last.err != nil || cost(&r.base) == 0 {
		return 0
	}
	return math.Round(10*cost(&r.last)/cost(&r.base)) / 10
}

// millis returns a cell with d in milliseconds, rounded up.
func millis(d time.Duration) any { return nonZero((d + time.Millisecond - 1).Milliseconds()) }

// nonZero returns a cell that is empty for the zero value.
func nonZero[T comparable](value T) any {
	var zero T
	if value == zero {
		return nil
	}
	return value
}

func formatCount(n int) string { return units.Count(int64(n)) }
