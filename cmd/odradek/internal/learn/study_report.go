package learn

import (
	"fmt"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/lab/course"
)

// report prints a grade. Unless it is the only one, it omits the goals that were reached.
func (k *checker) report(a assignment, g studyGrade, only bool) error {
	if k.asJSON {
		return printJSON(k.Console, g)
	}
	if _, err := fmt.Fprintf(k.Out, "%-4s %-7s %s\n", g.ID, g.Status, g.Title); err != nil {
		return err
	}
	for _, finding := range g.Findings {
		if only || !finding.Passed {
			k.reportFinding(finding)
		}
	}
	k.reportDetail(g.Error)
	if only {
		k.advise(a, g)
	}
	return nil
}

func (k *checker) reportFinding(f course.Finding) {
	mark := "FAIL"
	if f.Passed {
		mark = "ok"
	}
	text := cli.Escape(f.Text)
	if f.Line > 0 {
		text = fmt.Sprintf("line %d: %s", f.Line, text)
	}
	fmt.Fprintf(k.Out, "     %-7s %s\n", mark, text)
	k.reportDetail(f.Detail)
}

// reportDetail prints text that can come from the student's file, below the title of a grade.
func (k *checker) reportDetail(text string) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\t", "  ")) {
		fmt.Fprintf(k.Out, "%13s%s\n", "", cli.Escape(strings.TrimSuffix(line, "\n")))
	}
}

// advise prints the commands that a student may want next.
func (k *checker) advise(a assignment, g studyGrade) {
	file := cli.Escape(cli.Quote(g.File))
	switch g.Status {
	case statusPassed:
		fmt.Fprintf(k.Out, "\nWhy it works: odradek learn solution %s\n", a.ID)
		fmt.Fprintf(k.Out, "Next:         %s\n", commandAfter(a))
	case statusMissing:
		fmt.Fprintf(k.Out, "\nCreate the file with: odradek learn start %s %s\n", a.ID, file)
	case statusFailed:
		fmt.Fprintln(k.Out)
		if g.Seed != 0 {
			fmt.Fprintf(k.Out, "See the run: odradek sim play %s --seed %d\n", file, g.Seed)
		}
		fmt.Fprintf(k.Out, "The task:    odradek learn show %s\n", a.ID)
		fmt.Fprintf(k.Out, "A hint:      odradek learn hint %s\n", a.ID)
	}
}

func (k *checker) reportTotal(passed, total int) {
	if total > 1 && !k.asJSON {
		fmt.Fprintf(k.Out, "\n%d of %d passed\n", passed, total)
	}
}
