package group

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/classic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Step holds the inputs of one coordinator step and the decision built so far.
type Step struct {
	coordinator.Moment
	// From and Ticket identify the request, if there is one.
	From   coordinator.Client
	Ticket coordinator.Ticket
	// Settings is a snapshot from the start of the step.
	Settings Settings
	// Topics is the metadata image at the start of the step.
	Topics Topics
	// Decision collects the step's records and responses.
	Decision *coordinator.Decision

	// tooLarge is set if the step was abandoned because its records do not fit in a batch. The request
	// is then rejected.
	tooLarge bool
	// timed is set if the step handles timers, of any number of groups.
	timed bool
	// claimed is the memory that the step has admitted. The ledger counts it only in Apply.
	claimed int64

	coordinator *Coordinator
	// classicStep holds the result of Step.classic, which returns a pointer to this field.
	classicStep classic.Step
}

func (c *Coordinator) step(m coordinator.Moment, d *coordinator.Decision) *Step {
	return &Step{Moment: m, Settings: c.options.Settings(), Topics: c.options.Topics(),
		Decision: d, coordinator: c}
}

// respond responds to the step's request.
func (s *Step) respond(response kmsg.Response) { s.Decision.Respond(s.Ticket, response) }

// fits reports whether the step's records and those of d fit in one batch.
func (s *Step) fits(d coordinator.Decision) bool {
	fits := s.coordinator.options.Fits
	records := slices.Concat(s.Decision.Records, d.Records)
	return fits == nil || len(records) == 0 || fits(records...)
}

// fitsAlone reports whether one group's records fit in a batch of their own. A decision below half
// a batch needs no exact test.
func (c *Coordinator) fitsAlone(d coordinator.Decision) bool {
	return c.options.Fits == nil || !c.capacity(&d).Full() || c.options.Fits(d.Records...)
}

// startsWithTombstone distinguishes a timer's removal of members from its other decisions.
func startsWithTombstone(d coordinator.Decision) bool {
	return len(d.Records) > 0 && d.Records[0].AppendValue(nil) == nil
}

// classic returns the context for an operation on a classic group. It is valid until the next call.
func (s *Step) classic() *classic.Step {
	s.classicStep = classic.Step{Moment: s.Moment, From: s.From, Ticket: s.Ticket,
		Settings: s.Settings.Classic, Pace: s.coordinator.options.Pace,
		Random: s.coordinator.options.Random, Log: s.coordinator.options.Log,
		Trace: s.coordinator.options.Trace, Fits: s.coordinator.options.Fits, Decision: s.Decision}
	return &s.classicStep
}
