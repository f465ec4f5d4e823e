package apprun

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/core/base/readable"
	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/page"
	"odradek/sim/story"
	"odradek/sim/trace"
)

// WriteTimeline writes the HTML page of a run that was started with bridge.Config.Record.
func (r *Result) WriteTimeline(w io.Writer) error {
	report := *r.Report
	recording := *report.Recording
	run := &page.Run{Report: &report, Shape: r.Summary()}
	if r.timelineEnd > 0 {
		run.Shape += fmt.Sprintf("; the timeline was full after %s", readable.Seconds(r.timelineEnd, 1))
	}
	if r.Verdict == Fail || r.Verdict == Inconclusive {
		report.Failure = &sim.Failure{At: kafka.Instant(report.Simulated), Reason: r.Err.Error()}
		run.Story = r.story()
		// Each line of the story gets an event on its machine's lane.
		recording.Notes = slices.Clip(recording.Notes)
		for _, line := range run.Story.Lines {
			note := trace.Note{At: line.At, Who: line.Node, Kind: storyKind, Subject: line.Text}
			recording.Notes = append(recording.Notes, trace.RecordedNote{Note: note})
		}
	}
	run.Events = story.Events(&recording)
	if r.Verdict == BrokerBug {
		run.Story = story.Of(&report, run.Events)
	} else if run.Story != nil {
		link(run.Story.Lines, run.Events)
	}
	return page.Write(w, run)
}

const storyKind = "story:"

func (r *Result) story() *story.Story {
	v, ok := errors.AsType[*Violation](r.Err)
	if !ok {
		return &story.Story{Rule: string(r.Verdict), Expected: "The test completes without an error.",
			Came: readable.Text(r.Err.Error())}
	}
	s := &story.Story{Rule: v.Rule, Expected: v.Expected,
		Came: readable.Text(strings.TrimSpace(v.Observed + "\n" + v.Detail))}
	if len(v.Story) > 0 {
		s.About = "record " + v.Record
	}
	for _, e := range v.Story {
		s.Lines = append(s.Lines,
			story.Line{At: kafka.Instant(e.At), Node: e.Who, Text: readable.Line(e.Text)})
	}
	return s
}

// link points each line at its event. Both are in order of time.
func link(lines []story.Line, events []story.Event) {
	for i, e := range events {
		if len(lines) > 0 && e.Kind == story.Note && strings.HasPrefix(e.Text, storyKind) {
			lines[0].Events = []int{i}
			lines = lines[1:]
		}
	}
}
