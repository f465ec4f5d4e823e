package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/readable"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/page"
	"odradek/sim/story"
)

// Limits on the number of runs and the time spent shrinking a failure.
const (
	shrinkTriesMax = 1000
	shrinkTimeout  = time.Minute
)

// printShrunk minimizes a failing run and prints the decisions (faults and client operations) that
// remain. It returns the config that replays the minimized run. An interrupt ends the search early.
func (r *simRun) printShrunk(ctx context.Context, row *runResult) sim.Config {
	failed := row.result.Report
	c := r.config
	bar, tries, until := cli.NewProgress(r.console), 0, r.console.Now().Add(shrinkTimeout)
	shrunk := sim.Shrink(campaign.Runner, c, failed, shrinkTriesMax, func() bool {
		bar.Show(func() string { return fmt.Sprintf("%d smaller runs tried", tries) })
		tries++
		return ctx.Err() == nil && r.console.Now().Before(until)
	})
	bar.Clear()
	if shrunk.Tries >= shrinkTriesMax || ctx.Err() != nil || !r.console.Now().Before(until) {
		fmt.Fprintln(r.console.Err, "Shrinking stopped early, so a smaller run may fail too.")
	}
	fmt.Fprintf(&r.out, "\nIt still fails with %d of %d decisions, found in %d runs. "+
		"Save them in a file and replay them with\n  %s --decisions FILE\n",
		len(shrunk.Decisions), len(failed.Decisions), shrunk.Tries, r.replay(c.Seed))
	for _, decision := range shrunk.Decisions {
		fmt.Fprintln(&r.out, decision)
	}
	c.Replay = shrunk.Decisions
	return c
}

// replayRecorded repeats a run with recording enabled, if a failure report or an HTML timeline is
// needed.
func (r *simRun) replayRecorded(c sim.Config, printFailure bool) error {
	if !printFailure && r.html == "" {
		return nil
	}
	c.Record = true
	result := campaign.Do(c)
	report := result.Report
	if report.Recording == nil { // the run failed during setup
		fmt.Fprintf(&r.out, "\n%s\n", readable.Text(report.Failure.Error()))
		return nil
	}
	run := &page.Run{Report: report, Shape: result.Shape, Events: story.Events(report.Recording)}
	if report.Failure != nil {
		run.Story = story.Of(report, run.Events)
	}
	if printFailure && run.Story != nil {
		fmt.Fprintf(&r.out, "\n%s", run.Story)
		if !r.shrink {
			fmt.Fprintf(&r.out, "\nTo minimize the failing run:\n  %[1]s --shrink\nTo show all "+
				"violations and the full event log:\n  %[1]s --explain\n", r.command())
		}
	}
	return writePage(r.console, r.html, run)
}

// command returns the command line that repeats this run.
func (r *simRun) command() string {
	if r.decisions == "" {
		return r.replay(r.seed)
	}
	return r.replay(r.seed) + " " + cli.Quote("--decisions", r.decisions)
}

// writePage writes the HTML timeline to the file of --html, if that is set.
func writePage(c *cli.Console, name string, run *page.Run) error {
	if name == "" {
		return nil
	}
	file, err := createPage(name)
	if err != nil {
		return err
	}
	return finishPage(c, file, run)
}

func createPage(name string) (*os.File, error) {
	// Open write-only, so that writing to a pipe fails once its reader has exited.
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return nil, cli.FileError(err)
	}
	return file, nil
}

// finishPage writes the timeline and closes its file.
func finishPage(c *cli.Console, file *os.File, run *page.Run) error {
	if err := errors.Join(page.Write(file, run), file.Close()); err != nil {
		return cli.FileError(err)
	}
	fmt.Fprintf(c.Err, "wrote a timeline of %d events to %s\n", len(run.Events), file.Name())
	return nil
}
