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

// Failure describes why a run failed.
type Failure struct {
	At kafka.Instant
	// Who is the shard that failed, or "world".
	Who string
	// Reason is one line.
	Reason string
	// Detail holds debugging information, such as the stack of a panic.
	Detail string
	// Rule names the violated rule. Expected states what the rule guarantees, and Came describes what
	// happened instead. Both are written for a reader who does not know the checker.
	Rule, Expected, Came string
	// About names the affected partition, topic or group, or is empty if unknown.
	About string
	// Calls are the client operations involved, if the run was recorded.
	Calls []Call
}

// Call identifies a client operation by the numbers used in Reason and Came.
type Call struct {
	Operation int
	Process   int
	Client    string
	// Called is the sequence number of the operation's first request; see trace.Recording.
	Called int64
}

// rule is a built-in rule, used for failures that do not come with a checker's rule.
type rule struct{ name, expected string }

var (
	// Rule assertion-holds: No assertion in the production code fails. Some assertions, such as "a
	// reload preserves OffsetFetch", compare a coordinator or the controller with one that is reloaded
	// from its log.
	ruleAssertion = rule{"assertion-holds", ""}
	rulePanic     = rule{"no-panic", "No process panics under any fault."}
	ruleLeak      = rule{"nothing-left-open", "After all processes exit, no file or " +
		"connection remains open."}
	ruleWorld = rule{"world-heals", "After faults end, the system recovers within " +
		"minutes."}
	ruleResponse = rule{"sound-answer", "A broker's responses follow the Kafka protocol and are " +
		"consistent with its earlier responses."}
)

// Error returns the reason, prefixed with Who.
func (f *Failure) Error() string { return f.Who + ": " + f.Reason }

// caught turns a panic into a failure, unless the panicking process has already crashed in this
// turn.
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
	if v, ok := r.(*assert.Violation); ok {
		f.breaks(ruleAssertion)
		f.Expected = v.Sentence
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
	if at := panicLocation(f.Detail); at != "" {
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

// Fail fails the run with a checker's reason.
func (w *World) Fail(who, reason string) {
	broken := ruleResponse
	if who == "world" {
		broken = ruleWorld
	}
	w.failFor(broken, who, reason)
}

// failFor fails the run for a violation of a built-in rule.
func (w *World) failFor(broken rule, who, reason string) {
	f := &Failure{Who: who, Reason: reason, Came: reason}
	f.breaks(broken)
	w.FailWith(f)
}

// FailWith is like Fail, but the caller names the violated rule. It sets f.At.
func (w *World) FailWith(f *Failure) {
	if w.Enforces(f.Rule) {
		f.At = w.Now()
		w.fail(f)
	}
}

// Enforces reports whether a violation of rule fails the run; see Config.Rules.
func (w *World) Enforces(rule string) bool {
	return len(w.config.Rules) == 0 || rule == ruleWorld.name || slices.Contains(w.config.Rules, rule)
}

func (f *Failure) breaks(r rule) { f.Rule, f.Expected = r.name, r.expected }

// pathElements is the number of trailing path elements shown, as in "core/log/append".
const pathElements = 3

// panicLocation returns the first stack frame after the panic that is outside the runtime and
// core/assert, as "core/log/append.go:42", or "" if there is none.
func panicLocation(stack string) string {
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
		return strings.Join(names[max(0, len(names)-pathElements):], "/") + ".go:" + number
	}
	return ""
}

func (w *World) fail(f *Failure) {
	if w.failure != nil {
		return
	}
	w.failure = f
	first, _, _ := strings.Cut(f.Reason, "\n")
	w.alarm(f.Who, "fails", first, 0, 0)
}
