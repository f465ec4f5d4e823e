package sim

import (
	"errors"
	"fmt"
	"os"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/page"
	"odradek/sim/story"
)

// shrinkTriesMax and shrinkPatience bound the runs that look for a smaller one.
const (
	shrinkTriesMax = 1000
	shrinkPatience = time.Minute
)

// printShrunk looks for the smallest run that fails as one did, prints its decisions, and returns
// the config that replays it.
func (r *simRun) printShrunk(row *simRow) sim.Config {
	failed := row.result.Report
	c := r.config
	bar, tries, until := console.NewProgress(r.console), 0, r.console.Now().Add(shrinkPatience)
	shrunk := sim.Shrink(campaign.Runner, c, failed, shrinkTriesMax, func() bool {
		bar.Show(func() string { return fmt.Sprintf("%d smaller runs tried", tries) })
		tries++
		return r.console.Now().Before(until)
	})
	bar.Clear()
	fmt.Fprintf(r.console.Out, "\nIt still fails with %d of %d decisions, found in %d runs. "+
		"Save them in a file and replay them with\n  %s --decisions FILE\n",
		len(shrunk.Decisions), len(failed.Decisions), shrunk.Tries, r.replay(c.Seed))
	for _, decision := range shrunk.Decisions {
		fmt.Fprintln(r.console.Out, decision)
	}
	c.Replay = shrunk.Decisions
	return c
}

// retell makes a run once more, with a recording, if there is something to tell of it: the story of
// a failure, or a page.
func (r *simRun) retell(c sim.Config, tells bool) error {
	if !tells && r.html == "" {
		return nil
	}
	c.Record = true
	result := campaign.Do(c)
	report := result.Report
	if report.Recording == nil { // the world was never made
		fmt.Fprintf(r.console.Out, "\n%s\n", report.Failure)
		return nil
	}
	run := &page.Run{Report: report, Shape: result.Shape, Events: story.Events(report.Recording)}
	if report.Failure != nil {
		run.Story = story.Of(report, run.Events)
	}
	if tells && run.Story != nil {
		fmt.Fprintf(r.console.Out, "\n%s", run.Story)
		if !r.shrink {
			fmt.Fprintf(r.console.Out, "\nThe smallest run that fails like this:\n"+
				"  %[1]s --shrink\nAll that was found, and the run's story in full:\n  %[1]s --explain\n",
				r.replay(r.seed))
		}
	}
	return r.writePage(run)
}

// writePage writes the page of a run if one is wanted.
func (r *simRun) writePage(run *page.Run) error {
	if r.html == "" {
		return nil
	}
	file, err := os.Create(r.html)
	if err != nil {
		return clierr.File(err)
	}
	if err := errors.Join(page.Write(file, run), file.Close()); err != nil {
		return clierr.File(err)
	}
	fmt.Fprintf(r.console.Err, "%d events are drawn in %s\n", len(run.Events), r.html)
	return nil
}
