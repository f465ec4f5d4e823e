package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// outcome is the result of evaluating a mutation so far, stored as one line of the results file. A
// later line for the same mutation replaces an earlier one.
type outcome struct {
	// ID depends only on the mutation's patch.
	ID       string      `json:"id"`
	Kind     mutate.Kind `json:"kind"`
	Package  string      `json:"package"`
	File     string      `json:"file"`
	Line     int         `json:"line"`
	Function string      `json:"function"`
	Patch    string      `json:"patch"`

	// Found is set if a run failed. Seed and Rule are that run's seed and failure.
	Found bool   `json:"found"`
	Seed  uint64 `json:"seed,omitempty"`
	Rule  string `json:"rule,omitempty"`
	// Seeds is the last seed evaluated. Runs counts the seeds that reached the mutation and were run.
	// Differed counts the runs that differed from the unmutated run of the same seed in any way, such
	// as a byte sent to a client, a disk write or the time of an event.
	Seeds    uint64 `json:"seeds"`
	Runs     int    `json:"runs"`
	Differed int    `json:"differed"`

	// Tested lists the packages whose tests were run. Test is the first test that failed.
	Tested []string `json:"tested,omitempty"`
	Test   string   `json:"test,omitempty"`
}

// newOutcome returns the initial outcome of an untested mutation.
func newOutcome(m *mutate.Mutation, source []byte) *outcome {
	o := &outcome{Kind: m.Kind, Package: strings.TrimPrefix(m.Package, "odradek/"),
		File: m.File, Line: m.At.Line, Function: m.Function,
		Patch: patch(m.File, source, m.Apply(source))}
	sum := sha256.Sum256([]byte(o.Patch))
	o.ID = hex.EncodeToString(sum[:6])
	return o
}

// record adds the result of a run with the mutation.
func (o *outcome) record(baseline, result seedrun.Result) {
	if o.Found {
		return // a concurrent run has already detected the mutation
	}
	o.Runs++
	if result.Hash != baseline.Hash {
		o.Differed++
	}
	if result.Verdict != "pass" {
		o.Found, o.Seed, o.Rule = true, result.Seed, result.Verdict+": "+summary(result.Reason)
	}
}

// String returns a one-line summary of the outcome.
func (o *outcome) String() string {
	where := fmt.Sprintf("%s:%d %s", o.File, o.Line, o.Kind)
	switch {
	case o.Found:
		return fmt.Sprintf("found     %s: run %d, seed %d: %s", where, o.Runs, o.Seed, o.Rule)
	case o.Test != "":
		return fmt.Sprintf("tests     %s: %s", where, o.Test)
	}
	return fmt.Sprintf("survives  %s: %s", where, o.reason())
}

// reason returns the likely reason why the mutation survived.
func (o *outcome) reason() string {
	switch {
	case o.Runs == 0:
		return fmt.Sprintf("none of %d seeds reaches it", o.Seeds)
	case o.Differed == 0:
		return fmt.Sprintf("%d of %d seeds reach it, and their runs are unchanged", o.Runs, o.Seeds)
	}
	return fmt.Sprintf("%d of %d runs that reach it differ, but no check fails", o.Differed, o.Runs)
}
