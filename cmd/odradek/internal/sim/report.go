package sim

import (
	"fmt"
	"io"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/sim"
)

// checkedWriter keeps the first error of a writer, and writes nothing after it.
type checkedWriter struct {
	to  io.Writer
	err error
}

// Write implements io.Writer.
func (w *checkedWriter) Write(p []byte) (n int, _ error) {
	if w.err == nil {
		n, w.err = w.to.Write(p)
	}
	return n, w.err
}

// runName names a run. It mentions the branches of a finding, whose seed alone is another run.
func runName(c sim.Config) string {
	name := fmt.Sprintf("seed %d", c.Seed)
	if len(c.Branches) > 0 {
		name += " with " + units.Plural(int64(len(c.Branches)), "branch")
	}
	return name
}

// printReport prints a run in human-readable form.
func (r *simRun) printReport(row *runResult) {
	out := &r.out
	report := row.result.Report
	for _, line := range report.Watched {
		fmt.Fprintln(out, line)
	}
	if r.trace != "" && len(report.Watched) == 0 {
		fmt.Fprintf(r.console.Err, "--trace %s selects nothing: the run has %s\n", r.trace,
			units.Plural(int64(report.Events), "event"))
	}
	faults := faultsFired(report)
	fmt.Fprintf(out, "%s: %s. Clients ran %s in %s of simulated time, with %s.\n",
		runName(r.config), row.result.Verdict, units.Plural(int64(row.result.Operations), "operation"),
		units.Elapsed(report.Simulated), units.Plural(faults, "injected fault"))
	fmt.Fprintf(out, "\n%s\ntrace: %s, hash %s\n", row.result.Shape,
		units.Plural(int64(report.Events), "event"), report.Hash)
	fmt.Fprintf(out, "crash images: %d\n", row.result.CrashImages)
	if row.result.Moves > 0 {
		fmt.Fprintf(out, "moves started by the controller: %d\n", row.result.Moves)
	}
	if faults > 0 {
		fmt.Fprintln(out, "\nFaults that fired:")
	}
	for _, f := range report.Faults {
		if f.Fired > 0 {
			fmt.Fprintf(out, "  %-26s %6d  %s\n", f.Kind, f.Fired, f.Kind.Describe().Doc)
		}
	}
	if r.explain {
		fmt.Fprintln(out, "\nWhat happened:")
		for _, line := range report.Story {
			fmt.Fprintln(out, "  "+line)
		}
	}
	for _, message := range row.result.Open {
		fmt.Fprintln(out, "undecided: "+readable.Text(message))
	}
	if report.Failure != nil && r.explain {
		fmt.Fprintf(out, "\n%s\n%s\n", readable.Text(report.Failure.Error()),
			readable.Text(report.Failure.Detail))
	}
}
