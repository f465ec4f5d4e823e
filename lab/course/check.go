package course

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/assert"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

// checkedSeeds is the number of seeds, from 1, with which a solution must reach its goals.
const checkedSeeds = 5

// Story runs the lesson's scenario, and returns its story as text for a terminal.
func (l Lesson) Story(ctx context.Context) (string, error) {
	file, err := scenario.Parse(l.ID, l.Scenario, nil)
	if err != nil {
		return "", err
	}
	result, err := player.Play(ctx, file, player.Options{})
	if err != nil {
		return "", err
	}
	var story strings.Builder
	err = result.WriteStory(&story)
	return story.String(), errors.Join(result.Err, err)
}

// Check grades a student's scenario. It fails if ctx ends first.
func (t Task) Check(ctx context.Context, text string) Feedback {
	return t.check(ctx, text, checkedSeeds)
}

func (t Task) check(ctx context.Context, text string, seeds uint64) Feedback {
	a, findings := t.read(text)
	if len(findings) > 0 {
		return Feedback{Findings: findings}
	}
	for seed := uint64(1); seed <= seeds; seed++ {
		findings = a.play(ctx, seed)
		if allPassed(findings) {
			continue
		}
		if seed > 1 {
			findings = append(findings, Finding{
				Text:   "the solution depends on luck",
				Detail: fmt.Sprintf("it works with seed 1, but not with seed %d", seed),
			})
		}
		return Feedback{Findings: findings, Seed: seed}
	}
	return Feedback{Passed: true, Findings: findings}
}

func allPassed(findings []Finding) bool {
	return !slices.ContainsFunc(findings, func(f Finding) bool { return !f.Passed })
}

// attempt is a solution that keeps to its task's rules.
type attempt struct {
	comparison
	// file is the solution, followed by an expect statement for each goal.
	file *scenario.File
	// goals has the goal of each of those lines.
	goals map[int]goal
}

// read parses a solution. It returns findings if that is invalid or breaks a rule.
func (t Task) read(text string) (attempt, []Finding) {
	start, err := scenario.Parse(t.FileName, t.Start, nil)
	assert.That(err == nil && len(t.goals) > 0, "a task has a valid starting point and a goal")
	file, err := scenario.Parse(t.FileName, text, nil)
	if err != nil {
		return attempt{}, []Finding{errorFinding("the scenario is not valid", err)}
	}
	a := attempt{comparison: t.rules.compare(start, file), file: file, goals: map[int]goal{}}
	if violations := a.violations(); len(violations) > 0 {
		return attempt{}, violations
	}
	for _, g := range t.goals {
		a.file, err = a.file.Append("expect " + g.condition)
		if err != nil {
			return attempt{}, []Finding{errorFinding("cannot test "+g.condition, errors.Unwrap(err))}
		}
		a.goals[a.file.Statements[len(a.file.Statements)-1].Line] = g
	}
	return a, nil
}

func errorFinding(text string, err error) Finding {
	if located, ok := errors.AsType[*scenario.Error](err); ok {
		return Finding{Text: text, Line: located.Line, Detail: located.Err.Error()}
	}
	return Finding{Text: text, Detail: err.Error()}
}

// play runs the solution with one seed. The student's own expectations do not count.
func (a attempt) play(ctx context.Context, seed uint64) (findings []Finding) {
	result, _ := player.Play(ctx, a.file, player.Options{Seed: seed}) // result.Err has the error
	if result.Outcome == player.Bug {
		return []Finding{errorFinding("the run has found a bug in Odradek; please report it", result.Err)}
	}
	if result.Err != nil {
		return []Finding{errorFinding("the run stopped early", result.Err)}
	}
	for _, e := range result.Expectations {
		finding := Finding{Passed: e.OK}
		if !e.OK {
			finding.Detail = a.mismatch(e)
		}
		if g, isGoal := a.goals[e.Line]; isGoal {
			finding.Text = g.text
		} else if a.isGiven(e.Line) {
			finding.Text = e.Text
			finding.Line = e.Line
		} else {
			continue
		}
		findings = append(findings, finding)
	}
	// An added fault without effect is harmless, but can explain why a goal was missed.
	reached := allPassed(findings)
	for _, miss := range result.Missed {
		if !reached || a.isGiven(miss.Line) {
			text := "this had no effect: " + miss.Text
			findings = append(findings, Finding{Line: miss.Line, Text: text, Detail: miss.Reason})
		}
	}
	return findings
}

// mismatch describes an expectation that has failed.
func (a attempt) mismatch(e player.Expectation) string {
	statements := a.file.Statements
	i := slices.IndexFunc(statements, func(s *scenario.Statement) bool { return s.Line == e.Line })
	subject := statements[i].Condition.Subject.Text
	infinitives := strings.NewReplacer("contains ", "to contain ", "lacks ", "to lack ")
	expected := infinitives.Replace(e.Expected)
	return fmt.Sprintf("%s: expected %s, actual %s", subject, expected, e.Actual)
}
