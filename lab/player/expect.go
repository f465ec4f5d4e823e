package player

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// ErrTimedOut means that a wait or a step has reached its bound.
var ErrTimedOut = errors.New("timed out")

// Expectation is the result of an expect statement, or a wait or a step that has timed out.
type Expectation struct {
	Line int           `json:"line"`
	Text string        `json:"text"`
	At   time.Duration `json:"at_ns"`
	OK   bool          `json:"ok"`
	// Expected starts with the operator, unless that is ==.
	Expected string `json:"expected"`
	// Actual is the value or, if Unknown is set, "unknown" and the reason. A false "healthy" is
	// followed by its cause.
	Actual  string `json:"actual"`
	Unknown bool   `json:"unknown,omitempty"`
	// Inverted is set if the statement expects its condition to be false under this variant.
	Inverted bool `json:"inverted,omitempty"`
}

// expect runs an expect statement. If it names the variant of the run, a false condition meets it.
func (r *run) expect(s *scenario.Statement) {
	e := r.check(s.Condition)
	if slices.ContainsFunc(s.List("fails-under"), r.stage.Protocol.Has) {
		if err := r.file.CheckNames(s.Condition); err != nil {
			e.setUnknown(err)
		}
		e.Inverted = true
		e.OK = !e.OK && !e.Unknown
		e.Expected = "anything but " + e.Expected
	}
	r.record(s, e)
}

// check is like compare, but adds the cause if the cluster is not healthy.
func (r *run) check(c *scenario.Condition) Expectation {
	e := r.compare(c)
	if c.Subject.Name == "healthy" && e.Actual == "false" {
		e.Actual += " (" + r.whyUnhealthy() + ")"
	}
	return e
}

// compare evaluates a condition. It does not hold if either side is unknown.
func (r *run) compare(written *scenario.Condition) Expectation {
	c, err := r.resolve(written)
	var actual scenario.Value
	if err == nil {
		actual, err = r.evaluate(c)
	}
	e := Expectation{Expected: strings.TrimPrefix(c.Operator+" "+c.Expected.String(), "== ")}
	if err == nil {
		e.OK = c.Holds(actual)
		e.Actual = actual.String()
	}
	if e.OK { // a condition that fails anyway is better explained by its actual value
		err = r.file.CheckNames(c)
	}
	if err != nil {
		e.setUnknown(err)
	}
	return e
}

func (e *Expectation) setUnknown(reason error) {
	e.OK = false
	e.Unknown = true
	e.Actual = "unknown (" + reason.Error() + ")"
}

// resolve replaces the roles and aliases among a condition's expected nodes.
func (r *run) resolve(c *scenario.Condition) (_ *scenario.Condition, err error) {
	if !c.ComparesNodes() {
		return c, nil
	}
	resolved := *c
	resolved.Expected = slices.Clone(c.Expected)
	for i, target := range c.Expected {
		if resolved.Expected[i], err = r.stage.Resolve(target); err != nil {
			return c, err
		}
	}
	return &resolved, nil
}

func (r *run) record(s *scenario.Statement, e Expectation) {
	e.Line = s.Line
	e.Text = s.Text
	e.At = r.stage.Now()
	r.expectations = append(r.expectations, e)
	switch {
	case !e.OK:
		r.stage.Narrate(stage.KindFailed, "FAILED",
			fmt.Sprintf("line %d: %s: expected %s, actual %s", s.Line, s.Text, e.Expected, e.Actual))
	case e.Inverted:
		r.stage.Narrate(stage.KindViolation, "as expected",
			fmt.Sprintf("the variant fails: %s is %s", s.Condition.SubjectText(), e.Actual))
	case s.Condition.Operator == "==":
		r.stage.Narrate(stage.KindPassed, "ok", s.Text)
	default:
		r.stage.Narrate(stage.KindPassed, "ok", s.Text+" (actual "+e.Actual+")")
	}
}

func (r *run) wait(s *scenario.Statement) error {
	start := r.stage.Now()
	err := r.await(s)
	if err == nil && s.Has("as") {
		r.measure(s, scenario.Time, scenario.TimeValue(r.stage.Now()-start), nil)
	}
	return err
}

func (r *run) await(s *scenario.Statement) error {
	if s.Condition == nil {
		return r.stage.Sleep(s.Duration("duration"))
	}
	var next time.Duration
	held, err := r.stage.Await(s.Duration("within"), func() bool {
		if r.stage.Now() < next {
			return false
		}
		// A costly condition is checked less often, which bounds its cost per simulated second.
		next = r.stage.Now() + time.Duration(r.cost(s.Condition))*time.Millisecond
		return r.compare(s.Condition).OK
	})
	if held || err != nil {
		return err
	}
	if e := r.check(s.Condition); !e.OK {
		return r.timeOut(s, e)
	}
	return nil
}

// cost estimates the work of evaluating a condition, in turns of an event loop.
func (r *run) cost(c *scenario.Condition) int {
	switch c.Subject.Name {
	case "linearizable":
		return 100 + r.stage.Records()
	case "log", "records", "held", "lost", "duplicated", "reordered", "skipped", "read",
		"diverged", "violated":
		return r.stage.Records() / 50
	}
	if r.clusterCondition(c.Subject.Name) == nil {
		return r.stage.Records() / 200
	}
	return 0
}

func (r *run) timeOut(s *scenario.Statement, e Expectation) error {
	r.record(s, e)
	return fmt.Errorf("%w after %v: expected %s, actual %s",
		ErrTimedOut, s.Duration("within"), e.Expected, e.Actual)
}
