package apprun

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/sim"
)

// Verdict is the outcome of a run.
type Verdict string

// The verdicts.
const (
	Pass Verdict = "pass"
	// Fail means that the application or its test is at fault.
	Fail Verdict = "fail"
	// Inconclusive means that the test could not be carried out.
	Inconclusive Verdict = "inconclusive"
	// BrokerBug means that Odradek is at fault. It takes precedence over the others.
	BrokerBug Verdict = "broker-bug"
)

type inconclusiveError struct{ error }

// Unwrap returns the cause.
func (e inconclusiveError) Unwrap() error { return e.error }

// MarkInconclusive wraps an error that proves nothing about the application. It keeps nil.
func MarkInconclusive(err error) error {
	if err == nil {
		return nil
	}
	return inconclusiveError{err}
}

// Result describes a run that has ended.
type Result struct {
	Verdict Verdict
	// Err is nil for a pass. It may have several lines, and may wrap a *Violation.
	Err error
	// Counts is nil unless the built-in check has compared the topics.
	Counts *Counts
	// Warning qualifies a pass, or is empty.
	Warning string
	// Faults counts the faults that took effect. Exits counts the processes that ended by themselves.
	Faults, Exits int
	// Script repeats the drawn or scripted faults when it is passed in NemesisConfig. It is not nil.
	Script []Fault
	// Report has the seed, the simulated time and the trace hash.
	Report *sim.Report

	// timelineEnd is when the timeline became full, or 0.
	timelineEnd time.Duration
	// checked is set if Run.Check has reached its verdict. Its application is not meant to exit.
	checked bool
}

// Close kills the applications and ends the run. err is the outcome of the test.
func (r *Run) Close(err error) *Result {
	r.Cluster.Do(r.Apps.Close)
	result := &Result{Report: r.Cluster.Close(), Counts: r.counts, checked: r.checked,
		Warning: r.warning}
	r.Cluster.Do(func() {
		result.Faults = r.Nemesis.Fired
		result.Script = append([]Fault{}, r.Nemesis.History...)
		result.timelineEnd = r.Cluster.TimelineEnd()
		for _, i := range r.Apps.Instances {
			result.Exits += i.Exits
		}
		if missed := r.Nemesis.Missed(); err == nil && len(missed) > 0 {
			err = MarkInconclusive(fmt.Errorf("the fault %q never took effect: its time, request or "+
				"target did not come before the faults ended", missed[0]))
		}
	})
	result.Verdict, result.Err = verdictOf(result.Report.Failure, err)
	return result
}

func verdictOf(bug *sim.Failure, err error) (Verdict, error) {
	_, undecided := errors.AsType[inconclusiveError](err)
	switch {
	case bug != nil:
		return BrokerBug, fmt.Errorf("this is a bug in Odradek, not in the application; please report "+
			"it with the timeline: %w%s", bug, strings.TrimRight("\n"+bug.Detail, "\n"))
	case undecided:
		return Inconclusive, err
	case err != nil:
		return Fail, err
	}
	return Pass, nil
}

// Summary returns one line with the seed, the verdict and the counts.
func (r *Result) Summary() string {
	text := fmt.Sprintf("seed %d: %s after %s and %s", r.Report.Seed, r.Verdict,
		readable.Seconds(r.Report.Simulated, 1), units.Plural(int64(r.Faults), "fault"))
	if r.Counts != nil {
		text += "; " + r.Counts.summary()
	}
	if r.Exits > 0 && r.checked {
		text += fmt.Sprintf("; the application exited %s", units.Plural(int64(r.Exits), "time"))
	}
	if r.Warning != "" {
		text += "; warning: " + r.Warning
	}
	return text
}

func (c *Counts) summary() string {
	text := fmt.Sprintf("%s, %d missing, %d duplicated", units.Plural(int64(c.Input), "record"),
		c.Missing, c.Duplicated)
	if c.Reordered > 0 {
		text += fmt.Sprintf(", %d out of order", c.Reordered)
	}
	if c.Unmatched > 0 {
		text += fmt.Sprintf("; %s without a matching input", units.Plural(int64(c.Unmatched), "output"))
	}
	return text
}
