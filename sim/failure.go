package sim

import (
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Failure is why a run failed.
type Failure struct {
	At kafka.Instant
	// Who is the shard that failed, or "world".
	Who string
	// Reason is one line.
	Reason string
	// Detail is what a programmer needs: the stack of the panic.
	Detail string
	// Rule names what was broken. Expected says what it promises, and Came what was seen instead,
	// for somebody who does not know the code that found it.
	Rule, Expected, Came string
	// About names the partition, topic or group concerned, "" if that is not known.
	About string
	// Calls are the operations of clients concerned, if the run was recorded.
	Calls []Call
}

// Call is an operation of a client, by the numbers that Reason and Came use.
type Call struct {
	Operation int
	Process   int
	Client    string
	// Called is the stamp of its first request; see trace.Recording.
	Called int64
}

// rule is what a failure broke that no checker named.
type rule struct{ name, expected string }

// The rules that the world itself knows.
var (
	ruleAssertion = rule{"assertion-holds", ""}
	rulePanic     = rule{"no-panic", "No process panics under any fault."}
	ruleLeak      = rule{"nothing-left-open", "After all processes exit, no file or " +
		"connection remains open."}
	ruleWorld = rule{"world-heals", "After faults end, the system recovers within " +
		"minutes."}
	ruleAnswer = rule{"sound-answer", "A broker's responses follow the Kafka protocol and are " +
		"consistent with its earlier responses."}
)

// Error is the reason with its place.
func (f *Failure) Error() string { return f.Who + ": " + f.Reason }

// caught turns a panic into a failure, unless it is the last word of a program
// that is being ended anyway.
func (w *World) caught(r any) {
	lane, doomed := w.scheduler.Recover()
	if doomed {
		w.guard(lane.FinishDoom)
		return
	}
	f := &Failure{At: w.scheduler.Now(), Who: "world", Reason: fmt.Sprint(r)}
	f.Detail = string(debug.Stack())
	f.breaks(rulePanic)
	if lane != nil {
		f.Who = lane.Name
	}
	if t, ok := r.(*task.Failure); ok {
		f.Reason = fmt.Sprintf("task %q panicked: %v", t.Task, t.Value)
		f.Detail = string(t.Stack)
		var v *assert.Violation
		if errors.As(t, &v) {
			f.Reason = fmt.Sprintf("task %q: %s", t.Task, v)
			f.breaks(ruleAssertion)
			f.Expected = v.Sentence
		}
	}
	f.Came = f.Reason
	if at := panicked(f.Detail); at != "" {
		f.Came += ", at " + at
	}
	w.fail(f)
}

// guard calls fn; a panic in it fails the run.
func (w *World) guard(fn func()) {
	defer func() {
		if r := recover(); r != nil {
			w.caught(r)
		}
	}()
	fn()
}

// Fail fails the run for a reason that a checker found.
func (w *World) Fail(who, reason string) {
	broken := ruleAnswer
	if who == "world" {
		broken = ruleWorld
	}
	w.failFor(broken, who, reason)
}

// failFor fails the run for a rule that was broken.
func (w *World) failFor(broken rule, who, reason string) {
	f := &Failure{Who: who, Reason: reason, Came: reason}
	f.breaks(broken)
	w.FailWith(f)
}

// FailWith is Fail for a checker that tells which rule was broken. It sets the failure's time.
func (w *World) FailWith(f *Failure) {
	if w.Enforces(f.Rule) {
		f.At = w.Now()
		w.fail(f)
	}
}

// Enforces reports whether a rule that is broken fails the run; see Config.Rules.
func (w *World) Enforces(rule string) bool {
	return len(w.config.Rules) == 0 || rule == ruleWorld.name || slices.Contains(w.config.Rules, rule)
}

func (f *Failure) breaks(r rule) { f.Rule, f.Expected = r.name, r.expected }

// placeNames is how many names of a file's path say where it is, as in "core/log/append".
const placeNames = 3

// panicked finds the place of a panic in its stack: the first line of a program after the
// runtime's panic and the assertion's own, as "core/log/append.go:42"; "" if there is none.
func panicked(stack string) string {
	_, after, found := strings.Cut(stack, "panic(")
	if !found {
		return ""
	}
	for line := range strings.Lines(after) {
		file, rest, isPlace := strings.Cut(strings.TrimSpace(line), ".go:")
		if !isPlace || strings.Contains("/"+file, "/runtime/") || strings.Contains(file, "core/assert/") {
			continue
		}
		number, _, _ := strings.Cut(rest, " ")
		names := strings.Split(file, "/")
		return strings.Join(names[max(0, len(names)-placeNames):], "/") + ".go:" + number
	}
	return ""
}

func (w *World) fail(f *Failure) {
	if w.failure != nil {
		return
	}
	w.failure = f
	first, _, _ := strings.Cut(f.Reason, "\n")
	w.tell(f.Who, "fails", first, 0, 0)
}
