package enumerate

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A step is a call to a disk or an object store, or a wait. A test gives the code under test the
// wrappers of a Process. While the Injector is armed, each step either proceeds or takes one of the
// deviations that apply to it: an error, a crash, or a delay during which another request runs. The
// test then compares the result with its own model.

// Verb is the kind of a step.
type Verb string

// The kinds of steps. A write to the object store has two: Request and Response.
const (
	Open     Verb = "open"
	List     Verb = "list"
	Read     Verb = "read"
	Create   Verb = "create"
	MakeDir  Verb = "create directory"
	Rename   Verb = "rename"
	Remove   Verb = "remove"
	Write    Verb = "write"
	Allocate Verb = "allocate"
	Truncate Verb = "truncate"
	Sync     Verb = "sync"
	SyncDir  Verb = "sync directory"
	Through  Verb = "write through"
	Request  Verb = "request"
	Response Verb = "response to"
	Wait     Verb = "wait for"
)

// Step is a call that is about to be made.
type Step struct {
	Process *Process
	Verb    Verb
	// Name is the file, the object, or the reason for a wait.
	Name string
}

// Is reports whether the step has one of the verbs.
func (s Step) Is(verbs ...Verb) bool { return slices.Contains(verbs, s.Verb) }

// Injector chooses what happens at each step of one case.
type Injector struct {
	Case       *Case
	Deviations []Deviation
	// Armed is set while steps may deviate.
	Armed bool
	// OneIn, if above 1, thins the search to one in so many pairs of a step and a deviation.
	OneIn int
	// Duration is how long a shortage lasts, and the longest time for which a step is held.
	Duration time.Duration
	// Steps counts the armed steps, and Deviated those that have deviated.
	Steps, Deviated int
	// Last is the last armed step.
	Last Step

	pairs   int
	offered []*Deviation
}

// choose returns the outcome of an armed step.
func (in *Injector) choose(s Step) Outcome {
	in.Steps++
	in.Last = s
	in.offered = in.offered[:0]
	for i := range in.Deviations {
		if !in.Deviations[i].Applies(s) {
			continue
		}
		in.pairs++
		if in.pairs%max(in.OneIn, 1) == 0 {
			in.offered = append(in.offered, &in.Deviations[i])
		}
	}
	option := in.Case.Pick(1+len(in.offered), 1, func(option int) string {
		label := fmt.Sprintf("%s: %s %s", s.Process.Name, s.Verb, s.Name)
		switch {
		case option > 0:
			return label + ": " + in.offered[option-1].Name
		case testing.Verbose():
			return label
		}
		return ""
	})
	if option == 0 {
		return Outcome{}
	}
	in.Deviated++
	return in.offered[option-1].Inject(s)
}

// Process is the source of some steps, such as one incarnation of a shard.
type Process struct {
	Injector *Injector
	Name     string
	Loop     *task.Loop
	// Spared keeps the steps of this process from deviating.
	Spared bool
	// Ended makes all further calls fail without effect, as after a crash.
	Ended bool
	// HadIOError is set once a step has been failed with env.ErrIO.
	HadIOError bool

	shortage shortage
	files    []*file
}

// Wait is a step that makes no call. With a nil task it cannot be held, so a request that overtakes
// it only starts there.
func (p *Process) Wait(t *task.Task, reason string) {
	outcome := p.step(Wait, reason)
	if t != nil {
		p.hold(t, outcome)
	}
}

func (p *Process) step(verb Verb, name string) (outcome Outcome) {
	s := Step{p, verb, name}
	if p.isShort() && s.Is(p.shortage.verbs...) {
		outcome.Err = p.shortage.err
	} else if p.Injector.Armed && !p.Spared && !p.Ended {
		outcome = p.Injector.choose(s)
	}
	if p.Ended {
		outcome.Err = env.ErrIO
	}
	if outcome.Err != nil {
		outcome.Err = fmt.Errorf("%s %s: %w", verb, name, outcome.Err)
	}
	return outcome
}

// hold delays a step. The delay is bounded, because the other request may be waiting for the step.
func (p *Process) hold(t *task.Task, outcome Outcome) {
	deadline := t.Now().Plus(p.Injector.Duration)
	for outcome.Until != nil && !outcome.Until() && t.Now() < deadline {
		t.Sleep(time.Millisecond)
	}
}

// shortage fails the steps that need a resource.
type shortage struct {
	err   error
	verbs []Verb
	until kafka.Instant
}

func (p *Process) isShort() bool { return p.Loop.Now() < p.shortage.until }
