package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"odradek/cmd/museum/mutate"
)

// judgement is what became of a mutation so far: a line of the file of results. The last
// line about a mutation counts.
type judgement struct {
	// ID depends on the mutation and the lines around it alone.
	ID       string      `json:"id"`
	Kind     mutate.Kind `json:"kind"`
	Package  string      `json:"package"`
	File     string      `json:"file"`
	Line     int         `json:"line"`
	Function string      `json:"function"`
	Patch    string      `json:"patch"`

	// Found: a run failed. Seed is that of the run, Rule what it said.
	Found bool   `json:"found"`
	Seed  uint64 `json:"seed,omitempty"`
	Rule  string `json:"rule,omitempty"`
	// Seeds is up to which seed it was judged. Runs of these were made, as the others do
	// not reach the mutation; in Differed of them anything at all was different: a byte
	// that a client was sent, a write to a disk, the time of an event.
	Seeds    uint64 `json:"seeds"`
	Runs     int    `json:"runs"`
	Differed int    `json:"differed"`

	// Tested are the packages whose tests were run, Test the first that failed.
	Tested []string `json:"tested,omitempty"`
	Test   string   `json:"test,omitempty"`
}

// newJudgement is that of a mutation about which nothing is known yet.
func newJudgement(m *mutate.Mutation, source []byte) *judgement {
	j := &judgement{Kind: m.Kind, Package: strings.TrimPrefix(m.Package, "odradek/"),
		File: m.File, Line: m.At.Line, Function: m.Function,
		Patch: patch(m.File, source, m.Apply(source))}
	sum := sha256.Sum256([]byte(j.Patch))
	j.ID = hex.EncodeToString(sum[:6])
	return j
}

// enter takes in what a run has come to with the mutation.
func (j *judgement) enter(clean, a answer) {
	if j.Found {
		return // by a run that went on at the same time
	}
	j.Runs++
	if a.Hash != clean.Hash {
		j.Differed++
	}
	if a.Verdict != "pass" {
		j.Found, j.Seed, j.Rule = true, a.Seed, a.Verdict+": "+summary(a.Reason)
	}
}

// String says in a line what became of a mutation.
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

// reason says why a mutation may have survived.
func (j *judgement) reason() string {
	switch {
	case j.Runs == 0:
		return fmt.Sprintf("none of %d seeds reaches it", j.Seeds)
	case j.Differed == 0:
		return fmt.Sprintf("%d of %d seeds reach it, and their runs are unchanged", j.Runs, j.Seeds)
	}
	return fmt.Sprintf("%d of %d runs that reach it differ, but no check fails", j.Differed, j.Runs)
}
