package stage

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/base/units"
	"odradek/lab/scenario"
)

const (
	rulesMax = 100
	// narratedMax is the number of messages that the story shows for each hold or drop rule.
	narratedMax = 3
)

// ErrNoMessage means that no message arrived for a step.
var ErrNoMessage = errors.New("no such message arrived")

// trafficRule is a hold, drop or watch statement that is in force.
type trafficRule struct {
	*messageFilter
	statement    *scenario.Statement
	taken, limit int
	// endFault is set once the rule has taken effect.
	endFault func()
}

// AddRule runs a hold, drop or watch statement.
func (t *Traffic) AddRule(s *scenario.Statement) error {
	if len(t.rules) == rulesMax {
		return fmt.Errorf("at most %d rules can be in force", rulesMax)
	}
	f, err := t.newFilter(s)
	if err != nil {
		return err
	}
	isAPI := f.kind != scenario.AnyMessage && f.kind != scenario.RaftMessage
	if isAPI && f.direction == "" && f.id == 0 && s.Name != "watch" {
		f.direction = "request"
	}
	r := &trafficRule{messageFilter: f, statement: s, limit: ruleLimit(s)}
	t.rules = append(t.rules, r)
	if s.Has("for") {
		t.stage.After(s.Duration("for"), func() { t.end(r) })
	}
	if s.Name != "drop" {
		return nil
	}
	for _, m := range t.list() {
		if f.matches(m) && (m.isHeld() || f.id != 0) {
			t.dropByRule(m)
		}
	}
	return nil
}

func ruleLimit(s *scenario.Statement) int {
	switch {
	case s.Has("count"):
		return s.Int("count")
	case s.Name == "drop" && !s.Has("for"):
		return 1
	}
	return math.MaxInt
}

// take counts a message for the first rule of an action that applies to it, and returns that rule.
func (t *Traffic) take(action string, m *message) *trafficRule {
	for _, r := range t.rules {
		if r.statement.Name == action && r.taken < r.limit && r.matches(m) {
			r.taken++
			return r
		}
	}
	return nil
}

// countStep counts a stepped message for the rule that would otherwise have held it.
func (t *Traffic) countStep(m *message) {
	if m.heldBy == nil {
		t.take("hold", m)
	}
}

func (t *Traffic) holdByRule(m *message) bool {
	m.heldBy = t.take("hold", m)
	if m.heldBy != nil {
		t.report(m.heldBy, m, "holds", "")
	}
	return m.heldBy != nil
}

func (t *Traffic) dropByRule(m *message) bool {
	r := t.take("drop", m)
	if r == nil {
		return false
	}
	reset := !r.statement.Bool("silent")
	consequence := "; the connection goes silent"
	if reset {
		consequence = "; the connection is reset"
	}
	t.report(r, m, "drops", consequence)
	m.dropped = true
	t.stage.After(0, func() { m.Drop(reset) })
	if r.taken == r.limit {
		t.end(r)
	}
	return true
}

func (t *Traffic) report(r *trafficRule, m *message, verb, consequence string) {
	if r.endFault == nil {
		r.endFault = t.stage.beginFault(r.statement, m.To)
	}
	switch {
	case r.taken <= narratedMax:
		t.stage.Narrate(KindFault, "network", fmt.Sprintf("%s %s -> %s: %s%s",
			verb, m.From.Name(), m.To.Name(), t.describe(m), consequence))
	case r.taken == narratedMax+1:
		t.stage.Narrate(KindFault, "network",
			fmt.Sprintf("%s further messages (line %d)", verb, r.statement.Line))
	}
}

// end removes a rule, unless it has already ended, and lets its messages continue.
func (t *Traffic) end(r *trafficRule) {
	i := slices.Index(t.rules, r)
	if i < 0 {
		return
	}
	t.rules = slices.Delete(t.rules, i, i+1)
	t.checkUsed(r)
	if r.endFault == nil {
		return
	}
	r.endFault()
	held := slices.DeleteFunc(t.list(), func(m *message) bool { return m.heldBy != r })
	text := "ends the rule: " + r.statement.Text
	if len(held) > 0 {
		text += "; this releases " + units.Plural(int64(len(held)), "message")
	}
	if r.statement.Name == "hold" || r.taken < r.limit {
		t.stage.Narrate(KindHeal, "network", text)
	}
	for _, m := range held {
		m.heldBy = nil
		m.resume()
	}
}

func (t *Traffic) checkUsed(r *trafficRule) {
	switch s := r.statement; {
	case s.Name == "watch":
	case r.taken == 0 && r.direction == "request" && !s.Has("direction"):
		t.stage.Miss(s, "no request matched; for responses, write "+r.kind+" response")
	case r.taken == 0:
		t.stage.Miss(s, "no message matched")
	case s.Has("count") && r.taken < r.limit:
		t.stage.Note(fmt.Sprintf("line %d matched only %d of %d messages", s.Line, r.taken, r.limit))
	}
}

// Release runs a release statement.
func (t *Traffic) Release(s *scenario.Statement) error {
	f, err := t.newFilter(s)
	if err != nil {
		return err
	}
	covered := func(r *trafficRule) bool { return f.covers(r.messageFilter, t.stage.Machines) }
	if t.endRules(covered) == 0 {
		return errors.New("it covers no hold or drop rule that is in force; " +
			"to deliver only some of a rule's messages, use step")
	}
	return nil
}

// Heal ends all hold and drop rules.
func (t *Traffic) Heal() { t.endRules(func(*trafficRule) bool { return true }) }

func (t *Traffic) endRules(selected func(*trafficRule) bool) (count int) {
	for _, r := range slices.Clone(t.rules) {
		if r.statement.Name != "watch" && selected(r) {
			t.end(r)
			count++
		}
	}
	return count
}

// Finish reports the rules that have matched no message, or too few.
func (t *Traffic) Finish() {
	for _, r := range slices.Clone(t.rules) {
		if r.taken == 0 {
			t.end(r)
		} else {
			t.checkUsed(r)
		}
	}
}

// Rules returns the statements of the rules that are in force.
func (t *Traffic) Rules() []string {
	texts := []string{}
	for _, r := range t.rules {
		texts = append(texts, r.statement.Text)
	}
	return texts
}

// CountHeld evaluates the condition held.
func (t *Traffic) CountHeld(s *scenario.Statement) (int, error) {
	f, err := t.newFilter(s)
	if err != nil {
		return 0, err
	}
	return len(t.held(f)), nil
}

// Step runs a step statement.
func (t *Traffic) Step(s *scenario.Statement) error {
	f, err := t.newFilter(s)
	if err != nil {
		return err
	}
	for range max(1, s.Int("count")) {
		next := *f
		if held := t.held(f); len(held) > 0 {
			next.id = held[0].id
			held[0].resume()
		}
		t.stepping = &next
		arrived, err := t.stage.Await(s.Duration("within"), func() bool { return t.stepping == nil })
		t.stepping = nil
		if err != nil {
			return err
		}
		if !arrived {
			return ErrNoMessage
		}
	}
	return nil
}
