package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"odradek/cmd/museum/mutate"
)

// judgement is a mutation's outcome so far, stored as one line of the results file. The last line
// for a mutation wins.
type judgement struct {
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
	// Differed counts the runs that differed from the baseline in any way, such as a byte sent to a
	// client, a disk write or the time of an event.
	Seeds    uint64 `json:"seeds"`
	Runs     int    `json:"runs"`
	Differed int    `json:"differed"`

	// Tested lists the packages whose tests were run. Test is the first test that failed.
	Tested []string `json:"tested,omitempty"`
	Test   string   `json:"test,omitempty"`
}

// newJudgement returns the judgement of an untested mutation.
func newJudgement(m *mutate.Mutation, source []byte) *judgement {
	j := &judgement{Kind: m.Kind, Package: strings.TrimPrefix(m.Package, "odradek/"),
		File: m.File, Line: m.At.Line, Function: m.Function,
		Patch: patch(m.File, source, m.Apply(source))}
	sum := sha256.Sum256([]byte(j.Patch))
	j.ID = hex.EncodeToString(sum[:6])
	return j
}

// record adds the result of a run with the mutation.
func (j *judgement) record(baseline, a runResult) {
	if j.Found {
		return // a concurrent run has already found it
	}
	j.Runs++
	if a.Hash != baseline.Hash {
		j.Differed++
	}
	if a.Verdict != "pass" {
		j.Found, j.Seed, j.Rule = true, a.Seed, a.Verdict+": "+summary(a.Reason)
	}
}

// String returns a one-line summary of the outcome.
func (j *judgement) String() string {
	where := fmt.Sprintf("%s:%d %s", j.File, j.Line, j.Kind)
	switch {
	case j.Found:
		return fmt.Sprintf("found     %s: run %d, seed %d: %s", where, j.Runs, j.Seed, j.Rule)
	case j.Test != "":
		return fmt.Sprintf("tests     %s: %s", where, j.Test)
	}
	return fmt.Sprintf("survives  %s: %s", where, j.reason())
}

// reason returns the likely reason why the mutation survived.
func (j *judgement) reason() string {
	switch {
	case j.Runs == 0:
		return fmt.Sprintf("none of %d seeds reaches it", j.Seeds)
	case j.Differed == 0:
		return fmt.Sprintf("%d of %d seeds reach it, and their runs are unchanged", j.Runs, j.Seeds)
	}
	return fmt.Sprintf("%d of %d runs that reach it differ, but no check fails", j.Differed, j.Runs)
}
