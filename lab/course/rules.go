package course

import (
	"fmt"
	"slices"
	"strings"

	"odradek/lab/scenario"
)

// gapMarker is the comment that shows where statements may be added. In a task without one, they
// may be added anywhere.
const gapMarker = "# Add your steps here."

// passive are the statements that cannot affect a check, which chooses its own seeds.
var passive = []string{"show", "expect", "say", "watch", "let", "param", "version", "seed"}

// rules are the ways in which a solution may differ from its task's starting point.
type rules struct {
	// additions are names of statements, optionally followed by their first argument.
	additions []string
	// options are the options and settings that may be added, changed or removed.
	options []string
}

// step is a statement with its meaning: a text that is equal for two statements if they differ only
// in spelling, or in the options that the rules leave free.
type step struct {
	*scenario.Statement
	meaning string
}

func (s step) equals(other step) bool { return s.meaning == other.meaning }

// subject returns the statement's name and first argument.
func (s step) subject() string {
	if len(s.Form.Args) == 0 {
		return s.Name
	}
	return s.Name + " " + s.Get(s.Form.Args[0].Name)
}

func (r rules) steps(file *scenario.File) (steps []step) {
	for _, s := range file.Statements {
		// A set statement with only free settings may come and go.
		if meaning := r.meaning(s); meaning != "set" {
			steps = append(steps, step{s, meaning})
		}
	}
	return steps
}

func (r rules) meaning(s *scenario.Statement) string {
	var parts []string
	for _, field := range slices.Concat(s.Form.Args, s.Form.Options) {
		if !slices.Contains(r.options, field.Name) {
			parts = append(parts, fmt.Sprintf(" %s=%q", field.Name, s.List(field.Name)))
		}
	}
	for _, setting := range s.Settings {
		if !slices.Contains(r.options, setting.Name) {
			parts = append(parts, fmt.Sprintf(" %q", setting))
		}
	}
	if s.Fault != nil {
		parts = append(parts, s.Fault.String())
	}
	if c := s.Condition; c != nil {
		parts = append(parts, fmt.Sprint(r.meaning(c.Subject), c.Counts, c.Operator, c.Expected))
	}
	if s.Name == "produce" && strings.Contains(s.Get("record"), ":") {
		parts = append(parts, s.Text) // quotes decide whether a colon ends a key
	}
	slices.Sort(parts)
	return s.Name + strings.Join(parts, "")
}

// comparison holds the steps of a starting point and of a solution, without those that do not
// matter.
type comparison struct {
	rules
	given, written []step
	// gap is the number of given steps before gapMarker, or -1.
	gap int
}

func (r rules) compare(start, solution *scenario.File) comparison {
	c := comparison{rules: r, gap: -1}
	c.given = slices.DeleteFunc(r.steps(start), func(s step) bool { return s.Name == "show" })
	c.written = slices.DeleteFunc(r.steps(solution), func(s step) bool {
		return slices.Contains(passive, s.Name) && !slices.ContainsFunc(c.given, s.equals)
	})
	if before, _, found := strings.Cut(start.Text, gapMarker); found {
		lines := strings.Count(before, "\n")
		c.gap, _ = slices.BinarySearchFunc(c.given, lines+1, func(s step, line int) int {
			return s.Line - line
		})
	}
	return c
}

// isGiven reports whether a line of the solution is one of the starting point's.
func (c comparison) isGiven(line int) bool {
	return slices.ContainsFunc(c.written, func(s step) bool {
		return s.Line == line && slices.ContainsFunc(c.given, s.equals)
	})
}

// violations returns the ways in which the solution breaks the rules.
func (c comparison) violations() []Finding {
	if findings := c.checkContents(); len(findings) > 0 {
		const findingsMax = 10
		return findings[:min(len(findings), findingsMax)]
	}
	if findings := c.checkOrder(); len(findings) > 0 {
		return findings
	}
	return c.checkGap()
}

// checkContents finds the statements that were removed, changed, or added without permission.
func (c comparison) checkContents() (findings []Finding) {
	added := without(c.written, c.given)
	for _, missing := range without(c.given, c.written) {
		i := slices.IndexFunc(added, func(s step) bool {
			return s.subject() == missing.subject() || (s.Name == missing.Name && !c.mayAdd(s))
		})
		if i < 0 {
			findings = append(findings, Finding{Text: "restore the given line: " + missing.Text})
			continue
		}
		findings = append(findings, Finding{
			Line:   added[i].Line,
			Text:   "this differs from the given line: " + missing.Text,
			Detail: c.summary(),
		})
		added = slices.Delete(added, i, i+1)
	}
	for _, s := range added {
		if !c.mayAdd(s) {
			text := fmt.Sprintf("this task does not let you add: %.200s", s.Text)
			findings = append(findings, Finding{Line: s.Line, Text: text, Detail: c.summary()})
		}
	}
	return findings
}

// without removes one equal step from steps for each of others.
func without(steps, others []step) []step {
	steps = slices.Clone(steps)
	for _, other := range others {
		if i := slices.IndexFunc(steps, other.equals); i >= 0 {
			steps = slices.Delete(steps, i, i+1)
		}
	}
	return steps
}

func (r rules) mayAdd(s step) bool {
	if s.Name == "step" { // it only waits, or delivers a message that the student has held
		return slices.Contains(r.additions, "wait")
	}
	return slices.Contains(r.additions, s.Name) || slices.Contains(r.additions, s.subject())
}

func (r rules) mayEndWithWait(start string) bool {
	_, afterGap, _ := strings.Cut(start, gapMarker)
	return slices.Contains(r.additions, "wait") && strings.TrimSpace(afterGap) == ""
}

func (r rules) summary() string {
	var parts []string
	if len(r.additions) > 0 {
		parts = append(parts, "you may add "+strings.Join(r.additions, ", "))
	}
	if len(r.options) > 0 {
		parts = append(parts, "you may set "+strings.Join(r.options, ", "))
	}
	return strings.Join(parts, "; ")
}

// checkOrder requires that checkContents has found nothing.
func (c comparison) checkOrder() []Finding {
	rest := c.written
	for i, given := range c.given {
		at := slices.IndexFunc(rest, given.equals)
		if at < 0 {
			detail := fmt.Sprintf("%q must come after %q", given.Text, c.given[i-1].Text)
			return []Finding{{Text: "keep the given lines in their order", Detail: detail}}
		}
		rest = rest[at+1:]
	}
	return nil
}

// checkGap requires that checkOrder has found nothing.
func (c comparison) checkGap() []Finding {
	if c.gap < 0 {
		return nil
	}
	misplaced := func(s step) []Finding {
		place := fmt.Sprintf("that is after %q", c.given[c.gap-1].Text)
		if c.gap < len(c.given) {
			place += fmt.Sprintf(" and before %q", c.given[c.gap].Text)
		}
		return []Finding{{Line: s.Line, Text: "add your steps only at the marked place", Detail: place}}
	}
	for i, given := range c.given[:c.gap] {
		if !given.equals(c.written[i]) {
			return misplaced(c.written[i])
		}
	}
	added := len(c.written) - len(c.given)
	for i := len(c.given) - 1; i >= c.gap; i-- {
		if !c.given[i].equals(c.written[i+added]) {
			return misplaced(c.written[i+added])
		}
	}
	return nil
}
