package stage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/jepsen/history"
	"odradek/lab/scenario"
	"odradek/sim/trace"
)

// storyBytesMax bounds the text of a story.
const storyBytesMax = 1 << 20

// The kinds of lines, besides those of package observe.
const (
	KindClient  = "client"
	KindFault   = "fault"
	KindHeal    = "heal"
	KindProcess = "process"
	KindMessage = "message"
	KindSpeed   = "speed"
	KindSay     = "say"
	KindShow    = "show"
	KindPassed  = "passed"
	KindFailed  = "failed"
	// KindViolation is the first violation of an invariant under a variant of the protocol.
	KindViolation = "violation"
)

// Line is a line of the story.
type Line struct {
	At time.Duration `json:"at_ns"`
	// Line is the line of the scenario that was running.
	Line  int    `json:"line"`
	Kind  string `json:"kind"`
	Actor string `json:"actor"`
	// Text has several lines only for KindShow. It has no other control characters.
	Text string `json:"text"`
}

// String formats the line for a terminal.
func (l Line) String() string {
	text := strings.ReplaceAll(l.Text, "\n", "\n"+strings.Repeat(" ", 12))
	return fmt.Sprintf("%8s  %-12s %s", readable.Seconds(l.At, 3), l.Actor, text)
}

// Miss is a fault or a rule that never took effect.
type Miss struct {
	Line   int    `json:"line"`
	Text   string `json:"text"`
	Reason string `json:"reason"`
}

// Narrate adds a line to the story. It does not change the run's hash.
func (s *Stage) Narrate(kind, actor, text string) {
	if s.Line == 0 {
		return
	}
	if s.storyBytes > storyBytesMax && kind != KindFailed {
		s.Note("the story is too long, so its end has only the failures")
		return
	}
	kept := ""
	if kind == KindShow {
		kept = "\n"
	}
	if s.epilogue != nil {
		s.add(*s.epilogue)
		s.epilogue = nil
	}
	s.add(Line{At: s.Now(), Line: s.Line, Kind: kind, Actor: actor, Text: readable.Escape(text, kept)})
}

// BeginEpilogue marks the end of the scenario in the story, provided that more lines follow.
func (s *Stage) BeginEpilogue() {
	s.epilogue = &Line{At: s.Now(), Line: s.Line, Kind: KindSay, Actor: "end",
		Text: "of the scenario; the cluster runs on until its logs have been read"}
}

func (s *Stage) add(line Line) {
	s.storyBytes += len(line.Text)
	s.Story = append(s.Story, line)
	if s.config.Narrate != nil {
		s.config.Narrate(line)
	}
}

// Note adds to Notes, unless they have the text.
func (s *Stage) Note(text string) {
	if !slices.Contains(s.Notes, text) {
		s.Notes = append(s.Notes, text)
	}
}

// Record adds an event to the history, at the current time.
func (s *Stage) Record(e history.Event) {
	e.Time = s.Now()
	s.records += 1 + len(e.Values) + len(e.Records)
	s.Charge(len(e.Records))
	s.History = append(s.History, e)
}

// beginFault puts a fault on the timeline and into the history. end records that it is over.
func (s *Stage) beginFault(statement *scenario.Statement, targets ...*Machine) (end func()) {
	s.faultIDs++
	event := history.Event{
		Type: history.Fault, ID: s.faultIDs, Process: machineNames(targets), Text: statement.Text,
	}
	s.Record(event)
	detail := strings.TrimSpace(strings.TrimPrefix(statement.Text, statement.Name))
	for _, m := range targets {
		s.World.Trace().Alarm(trace.Note{
			At: s.World.Now(), Who: m.Name(), Kind: statement.Name, Subject: detail,
		})
	}
	return func() {
		event.Type = history.Heal
		s.Record(event)
	}
}

// Miss records that a statement has had no effect, which fails the scenario.
func (s *Stage) Miss(statement *scenario.Statement, reason string) {
	s.Missed = append(s.Missed, Miss{Line: statement.Line, Text: statement.Text, Reason: reason})
	s.Narrate(KindFailed, "FAILED",
		fmt.Sprintf("line %d: %s: no effect, because %s", statement.Line, statement.Text, reason))
}

// machineNames lists machines for a sentence.
func machineNames(machines []*Machine) string {
	names := make([]string, len(machines))
	for i, m := range machines {
		names[i] = m.Name()
	}
	return strings.Join(names, ", ")
}
