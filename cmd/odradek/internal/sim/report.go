package sim

import "fmt"

// printReport prints a run in human-readable form.
func (r *simRun) printReport(row *runResult) {
	out := r.console.Out
	report := row.result.Report
	for _, line := range report.Watched {
		fmt.Fprintln(out, line)
	}
	fmt.Fprintf(out, "seed %d: %s. %d operations of clients and %d events in %v simulated; hash %s\n",
		report.Seed, row.result.Verdict, row.result.Operations, report.Events, report.Simulated,
		report.Hash)
	fmt.Fprintf(out, "\n%s\n", row.result.Shape)
	fmt.Fprintln(out, "\nFaults that fired:")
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
		fmt.Fprintln(out, "undecided: "+message)
	}
	if report.Failure != nil && r.explain {
		fmt.Fprintf(out, "\n%s\n%s\n", report.Failure, report.Failure.Detail)
	}
}
