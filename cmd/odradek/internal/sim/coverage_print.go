package sim

import (
	"fmt"

	"odradek/cmd/internal/cli"
	"odradek/sim/coverage"
)

// printCoverage prints the package table, then the gaps in file:line format.
func printCoverage(c *cli.Console, r *coverage.Report) error {
	packages := &cli.Table{Columns: []string{"package", "statements", "reached", "with a reason",
		"not reached"}}
	for _, p := range append(r.Packages, r.Total()) {
		packages.Add(p.Name, p.Statements, percent(p.Reached, p.Statements), p.Explained,
			p.Statements-p.Reached-p.Explained)
	}
	if err := c.Print(packages, false); err != nil {
		return err
	}
	fmt.Fprintln(c.Out)
	for _, g := range r.Gaps {
		reason := ""
		if g.Reason != "" {
			reason = " (" + g.Reason + ")"
		}
		fmt.Fprintf(c.Out, "%s:%d-%d: %s%s\n", g.File, g.From, g.To, g.Code, reason)
	}
	for _, s := range r.Stale {
		fmt.Fprintf(c.Out, "%s:%d: stale annotation (covered, or not on a block): %s\n",
			s.File, s.Line, s.Reason)
	}
	return nil
}

// percent formats a ratio with one decimal, rounded down so that 100% means complete.
func percent(part, whole int) string {
	if whole == 0 {
		return ""
	}
	thousandths := part * 1000 / whole
	return fmt.Sprintf("%d.%d %%", thousandths/10, thousandths%10)
}

// coverageLine is one line of `sim coverage --json`. Inapplicable fields are omitted.
type coverageLine struct {
	Package    string `json:"package,omitempty"`
	File       string `json:"file,omitempty"`
	Line       int    `json:"line,omitempty"`
	From       int    `json:"from,omitempty"`
	To         int    `json:"to,omitempty"`
	Statements *int   `json:"statements,omitempty"`
	Reached    *int   `json:"reached,omitempty"`
	Explained  *int   `json:"explained,omitempty"`
	Code       string `json:"code,omitempty"`
	Reason     string `json:"reason,omitempty"`
	Stale      bool   `json:"stale,omitempty"`
}

func printCoverageJSON(c *cli.Console, r *coverage.Report) error {
	var lines []coverageLine
	for i := range r.Packages {
		p := &r.Packages[i]
		lines = append(lines, coverageLine{Package: p.Name, Statements: &p.Statements,
			Reached: &p.Reached, Explained: &p.Explained})
	}
	for i := range r.Gaps {
		g := &r.Gaps[i]
		lines = append(lines, coverageLine{File: g.File, From: g.From, To: g.To,
			Statements: &g.Statements, Code: g.Code, Reason: g.Reason})
	}
	for _, s := range r.Stale {
		lines = append(lines, coverageLine{File: s.File, Line: s.Line, Reason: s.Reason, Stale: true})
	}
	return printJSONLines(c, lines)
}
