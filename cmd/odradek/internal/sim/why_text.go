package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/sim/page"
)

// markedMax is the number of needed faults that are listed one by one, with a letter each.
const markedMax = 12

// String returns a plot of the likelihood and a summary.
func (a *analysis) String() string {
	var b strings.Builder
	p := a.Page()
	if len(a.Points) > 2 { // a curve needs two sampled points
		fmt.Fprintf(&b, "Likelihood of this failure if the run continues with new randomness from:\n\n")
		fmt.Fprintf(&b, "%s\n", plotLikelihood(a.Points, p))
	}
	fmt.Fprintf(&b, "%s\n", wrap(p.When))
	for _, m := range p.Rises {
		when := formatInstant(m.From)
		if to := formatInstant(m.To); to != when {
			when += " to " + to
		}
		fmt.Fprintf(&b, "  %s: %s\n      %s\n", when, m.Text, m.Detail)
	}
	fmt.Fprintf(&b, "\n%s\n", wrap(p.What))
	for _, m := range p.Needs {
		fmt.Fprintf(&b, "  %s %10s  %s\n", m.Label, formatInstant(m.To), m.Text)
		if m.Detail != "" {
			fmt.Fprintf(&b, "      %s\n", m.Detail)
		}
	}
	for _, note := range p.Notes {
		fmt.Fprintf(&b, "%s\n", wrap(note))
	}
	return b.String()
}

// Page returns the analysis in the form that the timeline page shows.
func (a *analysis) Page() *page.Analysis {
	p := &page.Analysis{When: a.when(), What: a.what()}
	for _, point := range a.Points {
		low, high := point.Interval()
		p.Points = append(p.Points, page.Point{At: point.At, Runs: point.Runs, Same: point.Same,
			Other: point.Other, Low: low, High: high})
	}
	for _, r := range a.Rises {
		p.Rises = append(p.Rises, page.Mark{From: r.From.At, To: r.To.At,
			Text:   fmt.Sprintf("from %s to %s", estimate(r.From), estimate(r.To)),
			Detail: "Decided here: " + r.Cause})
	}
	if n := a.Needs; n != nil {
		marked, unmarked := n.split()
		for i, f := range marked {
			p.Needs = append(p.Needs, page.Mark{From: f.Chosen, To: f.At, Label: string(rune('A' + i)),
				Text: f.String(), Detail: f.evidence()})
		}
		if len(unmarked) > 0 {
			p.Notes = append(p.Notes, "Faults not listed: "+countsText(unmarked)+".")
		}
		if n.Directed > 0 {
			p.Notes = append(p.Notes, fmt.Sprintf("Scenarios also injected %s, which this search "+
				"cannot omit; sim run --without can.", units.Plural(n.Directed, "fault")))
		}
		if n.ClientsBefore > 0 {
			p.Notes = append(p.Notes, n.clientsText())
		}
	}
	if len(a.Others) > 0 {
		p.Notes = append(p.Notes, "Branches that failed in another way: "+countsText(a.Others)+".")
	}
	p.Until = a.lastChange(p.Needs)
	return p
}

// when summarises the curve.
func (a *analysis) when() string {
	start := a.Points[0]
	if start.Runs == 0 {
		return "No branch completed, so the likelihood of the failure is unknown."
	}
	low, high := start.Interval()
	text := fmt.Sprintf("With new randomness from the start, %d of %s failed this way (%d-%d%% with "+
		"95%% confidence).", start.Same, units.Plural(int64(start.Runs), "run"), wholePercent(low),
		wholePercent(high))
	if start.hasFewRuns() {
		return text + " That is too few for a conclusion; use more runs."
	}
	if low >= certain/2 {
		text += " The failure is likely from the start: the seed's configuration and scripted " +
			"scenarios lead to it under most choices of faults and operations."
	}
	switch {
	case len(a.Rises) > 0:
		text += " The likelihood rises:"
	case low < certain/2:
		text += " No rise exceeds the sampling error yet; use more runs."
	}
	return text
}

// what introduces the needed faults.
func (a *analysis) what() string {
	n := a.Needs
	if n == nil {
		return "The analysis ended before it searched for the faults that the failure needs; " +
			"use more runs."
	}
	if n.FaultsBefore == 0 {
		return "The run has no random faults."
	}
	text := fmt.Sprintf("The smallest failing replay has %d of the run's %s.", len(n.Faults),
		units.Plural(int64(n.FaultsBefore), "random fault"))
	if n.Repeats.Runs == 0 {
		return text + " That is a single replay, which does not show what the failure needs; " +
			"use more runs."
	}
	text += fmt.Sprintf(" With new latencies from the start, %s repetitions fail.",
		estimate(n.Repeats))
	if len(n.Faults) > 0 {
		text += " With new latencies from each fault on:"
	}
	return text
}

// evidence compares the replays with and without the fault. It is empty if there are none.
func (f whyFault) evidence() string {
	if f.Without.Runs == 0 {
		return ""
	}
	verdict := "Not confirmed"
	if f.Confirmed() {
		verdict = "Confirmed"
	}
	return fmt.Sprintf("%s: %s fail with it, and %s without it", verdict, estimate(f.With),
		estimate(f.Without))
}

// split returns the faults to list. If there are too many, it only counts the most frequent kinds.
func (n *whyNeeds) split() (marked []whyFault, unmarked []whyCount) {
	var kinds []string
	for _, f := range n.Faults {
		kinds = append(kinds, f.Kind.String())
	}
	marked = slices.Clone(n.Faults)
	for _, c := range countNames(kinds) {
		if len(marked) > markedMax {
			marked = slices.DeleteFunc(marked, func(f whyFault) bool { return f.Kind.String() == c.Name })
			unmarked = append(unmarked, c)
		}
	}
	return marked, unmarked
}

func (n *whyNeeds) clientsText() string {
	all := units.Plural(int64(n.ClientsBefore), "client")
	if len(n.Clients) == 0 {
		return fmt.Sprintf("That replay has no random operations of the run's %s.", all)
	}
	return fmt.Sprintf("That replay has the random operations of %d of %s: %s.", len(n.Clients), all,
		strings.Join(n.Clients, ", "))
}

// lastChange returns a time, at most that of the failure, shortly after all marks and after the
// likelihood has settled.
func (a *analysis) lastChange(marks []page.Mark) kafka.Instant {
	last := settlesAt(a.Points)
	for _, r := range a.Rises {
		last = max(last, r.To.At)
	}
	end := a.Points[len(a.Points)-1].At
	if last == 0 {
		return end
	}
	for _, m := range marks {
		last = max(last, m.To)
	}
	return min(end, last+last/4+resolution)
}

// estimate formats a point as "4 of 16 (10-50%)".
func estimate(p whyPoint) string {
	if p.Runs == 0 {
		return "100% (the failure)"
	}
	low, high := p.Interval()
	return fmt.Sprintf("%d of %d (%d-%d%%)", p.Same, p.Runs, wholePercent(low), wholePercent(high))
}

func wholePercent(thousandths int) int { return (thousandths + 5) / 10 }

func countsText(counts []whyCount) string {
	var parts []string
	for _, c := range counts {
		parts = append(parts, fmt.Sprintf("%s (%s)", c.Name, units.Count(int64(c.Count))))
	}
	return strings.Join(parts, ", ")
}

// formatInstant formats an instant as seconds, with a precision of 0.1 ms.
func formatInstant(at kafka.Instant) string { return readable.Seconds(time.Duration(at), 4) }

// wrap breaks a paragraph into lines.
func wrap(text string) string { return strings.Join(cli.WrapText(text), "\n") }
