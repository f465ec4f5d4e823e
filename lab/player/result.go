package player

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/jepsen/history"
	"odradek/lab/player/clients"
	"odradek/lab/player/stage"
	"odradek/lab/protocols"
	"odradek/sim"
)

// Outcome is how a run has ended.
type Outcome string

// The outcomes.
const (
	// Passed means that every line ran and took effect, and that no expectation failed.
	Passed Outcome = "passed"
	// Failed means that an expectation failed, a wait timed out, or a fault or rule had no effect.
	Failed Outcome = "failed"
	// Invalid means that a step was impossible when its turn came, that the run exceeded a bound, or
	// that a variant of the protocol has a faulty rule or caused a panic.
	Invalid Outcome = "invalid"
	// Bug means that Odradek panicked or violated one of its invariants.
	Bug         Outcome = "bug"
	Interrupted Outcome = "interrupted"
)

// Result is a finished run. Its lists are never nil.
type Result struct {
	Name      string   `json:"scenario"`
	Seed      uint64   `json:"seed"`
	Overrides []string `json:"overrides"`
	Outcome   Outcome  `json:"outcome"`
	// Variant names the protocol, and Violated the invariants that it has violated.
	Variant  string   `json:"variant"`
	Violated []string `json:"violated"`
	// Diverged is the condition of that name for all partitions, or nil if it is unknown.
	Diverged *int `json:"diverged"`
	// Err is a *scenario.Error if the run has stopped early. Measures is then incomplete.
	Err          error            `json:"-"`
	Hash         string           `json:"hash"`
	Simulated    time.Duration    `json:"simulated_ns"`
	Expectations []Expectation    `json:"expectations"`
	Missed       []stage.Miss     `json:"missed"`
	Notes        []string         `json:"notes"`
	Measures     clients.Measures `json:"measures"`
	Named        []Named          `json:"named_measures"`
	// Links is the traffic from the first line until the loads have ended.
	Links   []stage.LinkVolume `json:"links"`
	Story   []Line             `json:"story"`
	History []history.Event    `json:"-"`
	Report  *sim.Report        `json:"-"`
}

// finish ends the run. Later calls return the same result.
func (r *run) finish() *Result {
	if r.result != nil {
		return r.result
	}
	result := &Result{Name: r.file.Name, Overrides: append([]string{}, r.file.Overrides...)}
	if r.err == nil {
		r.stop(0, r.guard(r.windDown))
	}
	if r.clients != nil && r.stage.World.Failure() == nil {
		result.Measures = r.clients.Measures()
		if diverged, err := r.stage.Observer.Diverged(""); err == nil {
			result.Diverged = &diverged
		}
	}
	result.Named = r.named()
	result.Links = append([]stage.LinkVolume{}, r.links...)
	result.Variant = r.variant()
	result.Violated = r.stage.Violated()
	if r.err != nil {
		r.stage.Record(history.Event{Type: history.Incomplete, Text: r.err.Error()})
	}
	result.History = r.stage.History
	result.Report = r.stage.Close()
	if recording := result.Report.Recording; recording != nil {
		r.traffic.OmitInFlight(recording)
	}
	if failure := result.Report.Failure; failure != nil {
		r.stop(0, failure)
	}
	result.Err = r.err
	result.Seed = result.Report.Seed
	result.Hash = result.Report.Hash
	result.Simulated = result.Report.Simulated
	result.Expectations = append([]Expectation{}, r.expectations...)
	result.Missed = append([]stage.Miss{}, r.stage.Missed...)
	result.Notes = append([]string{}, r.stage.Notes...)
	result.Story = append([]Line{}, r.stage.Story...)
	result.Outcome = result.outcome(r.stage.Context)
	r.result = result
	return result
}

func (r *run) variant() string {
	if r.stage.Protocol == nil {
		return protocols.Default
	}
	return r.stage.Protocol.Name
}

// windDown lets the loads end, during which deferred faults may still fire, and reads the logs.
func (r *run) windDown() error {
	if err := r.clients.AwaitLoads(); err != nil {
		return err
	}
	for _, line := range r.file.Scope.Loops {
		r.stage.Note(fmt.Sprintf("the do in line %d has no repeat, so its lines ran once", line))
	}
	r.links = r.traffic.Links()
	r.faults.Finish()
	r.traffic.Finish()
	r.stage.BeginEpilogue()
	return r.clients.Finish()
}

func (r *Result) outcome(ctx context.Context) Outcome {
	switch {
	case r.Report.Failure != nil && r.Variant == protocols.Default:
		return Bug
	case r.Err != nil && ctx.Err() != nil:
		return Interrupted
	case r.Err != nil && !errors.Is(r.Err, ErrTimedOut):
		return Invalid
	case len(r.Failures()) > 0:
		return Failed
	}
	return Passed
}

// Failures describes each failed expectation and each missed fault, with its position.
func (r *Result) Failures() (texts []string) {
	add := func(line int, text, detail string) {
		position := readable.Escape(fmt.Sprintf("%s:%d: %s", r.Name, line, text), "")
		texts = append(texts, position+"\n"+readable.Escape(detail, "\n"))
	}
	for _, e := range r.Expectations {
		if !e.OK {
			add(e.Line, e.Text, "    expected: "+e.Expected+"\n    actual:   "+e.Actual)
		}
	}
	for _, miss := range r.Missed {
		add(miss.Line, miss.Text, "    no effect: "+miss.Reason)
	}
	return texts
}

// Summary describes the outcome in one line.
func (r *Result) Summary() string {
	met := 0
	for _, e := range r.Expectations {
		if e.OK {
			met++
		}
	}
	text := fmt.Sprintf("%s: %d of %s met",
		r.Outcome, met, units.Plural(int64(len(r.Expectations)), "expectation"))
	if len(r.Expectations) == 0 && r.Outcome == Passed {
		text = "finished: the scenario has no expectations"
	} else if len(r.Expectations) == 0 {
		text = string(r.Outcome)
	}
	if len(r.Missed) > 0 {
		text += ", " + units.Plural(int64(len(r.Missed)), "fault") + " without effect"
	}
	if r.Err != nil {
		text += ", stopped early"
	}
	run := fmt.Sprintf("seed %d, %s simulated", r.Seed, readable.Seconds(r.Simulated, 1))
	if r.Variant != protocols.Default {
		run = "variant " + r.Variant + ", " + run
	}
	return text + " (" + run + ")"
}

// WriteStory writes the story for a terminal.
func (r *Result) WriteStory(w io.Writer) error {
	var text strings.Builder
	for _, line := range r.Story {
		text.WriteString(line.String() + "\n")
	}
	_, err := io.WriteString(w, text.String())
	return err
}
