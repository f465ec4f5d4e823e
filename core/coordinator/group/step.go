package group

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/classic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Step is what a step of the coordinator may use, and what it has come to so far.
type Step struct {
	coordinator.Moment
	// From and Ticket are of the request, if it is one.
	From   coordinator.Client
	Ticket coordinator.Ticket
	// Settings are as they were when the step began.
	Settings Settings
	// Topics is the image as it was when the step began.
	Topics Topics
	// Decision is added to.
	Decision *coordinator.Decision

	// tooLarge is set when the log does not take what the step would have come to, and it
	// has come to nothing: the request is refused for it.
	tooLarge bool

	coordinator *Coordinator
	// ofClassic is what classic returns.
	ofClassic classic.Step
}

func (c *Coordinator) step(m coordinator.Moment, d *coordinator.Decision) *Step {
	return &Step{Moment: m, Settings: c.options.Settings(), Topics: c.options.Topics(),
		Decision: d, coordinator: c}
}

// answer answers the request of the step.
func (s *Step) answer(response kmsg.Response) { s.Decision.Answer(s.Ticket, response) }

// fits reports whether the log takes the step's records with those of another decision.
func (s *Step) fits(d coordinator.Decision) bool {
	fits := s.coordinator.options.Fits
	records := slices.Concat(s.Decision.Records, d.Records)
	return fits == nil || len(records) == 0 || fits(records...)
}

// classic is the step for a group of the classic protocol, until it is asked for again.
func (s *Step) classic() *classic.Step {
	s.ofClassic = classic.Step{Moment: s.Moment, From: s.From, Ticket: s.Ticket,
		Settings: s.Settings.Classic,
		Random:   s.coordinator.options.Random, Log: s.coordinator.options.Log,
		Trace: s.coordinator.options.Trace, Fits: s.coordinator.options.Fits, Decision: s.Decision}
	return &s.ofClassic
}
