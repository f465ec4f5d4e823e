package player

import (
	"errors"
	"io"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/lab/player/stage"
	"odradek/sim"
	"odradek/sim/page"
	"odradek/sim/story"
	"odradek/sim/trace"
)

// storyNote marks the timeline's events that are lines of the story.
const storyNote = "story:"

// WritePage writes the HTML timeline of a run with Options.Record.
func (r *Result) WritePage(w io.Writer) error {
	if r.Report.Recording == nil {
		return errors.New("the run was not recorded")
	}
	report := *r.Report
	recording := *report.Recording
	recording.Notes = slices.Clip(recording.Notes)
	var lines []story.Line
	for _, line := range r.Story {
		if line.Kind == stage.KindShow {
			continue
		}
		at := kafka.Instant(line.At)
		note := trace.Note{At: at, Who: line.Actor, Kind: storyNote, Subject: line.Text}
		lines = append(lines, story.Line{At: at, Node: line.Actor, Text: line.Text})
		if !slices.Contains(report.Names, line.Actor) {
			note.Who = "world"
			note.Subject = line.Actor + " " + line.Text
		}
		recording.Notes = append(recording.Notes, trace.RecordedNote{Note: note})
	}
	run := &page.Run{
		Report: &report,
		Title:  r.Name,
		Shape:  strings.Join(slices.Concat([]string{r.Summary()}, r.Overrides, r.Notes), "; "),
		Events: story.Events(&recording),
	}
	switch r.Outcome {
	case Passed:
		run.Story = &story.Story{Lines: linkLines(lines, run.Events)}
	case Bug:
		run.Story = story.Of(&report, run.Events)
	default:
		report.Failure = r.firstFailure()
		run.Story = &story.Story{
			Rule: report.Failure.Reason, Expected: report.Failure.Expected, Came: report.Failure.Came,
			Lines: linkLines(lines, run.Events),
		}
	}
	return page.Write(w, run)
}

// firstFailure describes why a run has not passed.
func (r *Result) firstFailure() *sim.Failure {
	for _, e := range r.Expectations {
		if !e.OK {
			at := kafka.Instant(e.At)
			return &sim.Failure{At: at, Reason: e.Text, Expected: e.Expected, Came: e.Actual}
		}
	}
	failure := &sim.Failure{
		At: kafka.Instant(r.Simulated), Reason: string(r.Outcome), Expected: "Every line takes effect.",
	}
	if r.Err != nil {
		failure.Came = r.Err.Error()
	} else {
		failure.Came = r.Failures()[0]
	}
	return failure
}

// linkLines points each line at its event. Both are in order of time.
func linkLines(lines []story.Line, events []story.Event) []story.Line {
	next := 0
	for i, e := range events {
		if next < len(lines) && e.Kind == story.Note && strings.HasPrefix(e.Text, storyNote) {
			lines[next].Events = []int{i}
			next++
		}
	}
	return lines
}
