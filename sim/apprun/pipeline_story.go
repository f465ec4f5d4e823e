package apprun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
)

const (
	// stepsMax limits the steps of one record. The first and the last ones are kept.
	stepsMax = 16
	// causeWindow is how far from a step a fault may be to appear in the story. It covers the longest
	// drawn fault.
	causeWindow = 6 * time.Second
	// slowResponse is the latency from which a story mentions it.
	slowResponse = 200 * time.Millisecond
)

// storyStep is a request or a truncation that concerns one or more records.
type storyStep struct {
	at        time.Duration
	who, text string
	// outcome is what became of a request, and took is how long its response took.
	outcome string
	took    time.Duration
	// broker has received a request that has not succeeded, or whose records it has truncated.
	broker string
	// wrote is where a Produce request has put the record, or nil.
	wrote *acknowledgedWrite
	// skips is set for a step that matters only if the record is not fetched afterwards.
	skips bool
}

// acknowledgedWrite is an acknowledged copy of a record.
type acknowledgedWrite struct {
	scanPosition
	broker string
	batch  batchID
	// events is the number of faults, starts and exits before the response.
	events int
}

func (in *input) add(s *storyStep) {
	if slices.Contains(in.steps, s) {
		return
	}
	if len(in.steps) == stepsMax {
		in.steps = slices.Delete(in.steps, stepsMax/2, stepsMax/2+1)
	}
	in.steps = append(in.steps, s)
}

func (in *input) wasWritten() bool {
	return slices.ContainsFunc(in.steps, func(s *storyStep) bool { return s.wrote != nil })
}

// narrate adds the story of a record to a violation. The conclusion is the tester's last step.
func (t *pipelineTest) narrate(v *Violation, in *input, conclusion string) {
	v.Record = in.id
	v.Story = append(t.story(in),
		bridge.Event{At: t.cluster.Now(), Kind: bridge.Notice, Who: bridge.Tester, Text: conclusion})
}

// story returns the steps of a record and their probable causes, in order of time.
func (t *pipelineTest) story(in *input) (events []bridge.Event) {
	add := func(at time.Duration, who, text string) {
		events = append(events, bridge.Event{At: at, Kind: bridge.Notice, Who: who, Text: text})
	}
	first := fmt.Sprintf("produces it to %v offset %d", in.partition, in.offset)
	if in.aborted {
		first += ", and aborts the transaction"
	}
	add(in.fedAt, bridge.Tester, first)
	for _, s := range in.steps {
		text := s.text
		if s.outcome != "" {
			text += ": " + s.outcome
		}
		if s.took >= slowResponse {
			text += fmt.Sprintf(" (after %v)", s.took.Round(100*time.Millisecond))
		}
		add(s.at, s.who, text)
	}
	events = append(events, t.causes(in)...)
	slices.SortStableFunc(events, func(a, b bridge.Event) int { return cmp.Compare(a.At, b.At) })
	return events
}

// causes returns the faults and exits that have probably affected a record: those of the processes
// that handled it, and those of the brokers that failed one of its requests.
func (t *pipelineTest) causes(in *input) (causes []bridge.Event) {
	if len(in.steps) == 0 {
		return nil
	}
	last := slices.MaxFunc(in.steps, func(a, b *storyStep) int { return cmp.Compare(a.at, b.at) }).at
	restarted := map[string]bool{}
	// An unwritten output stays in its process's queue for as long as faults delay the process.
	delayed := map[string]time.Duration{}
	for _, e := range t.tracker.events {
		if e.At > last+slowResponse && in.wasWritten() {
			break // the record's fate was decided by then
		}
		concerns := func(s *storyStep) bool {
			if e.Who == s.broker {
				return e.Kind == bridge.Fault && e.At > s.at-causeWindow && e.At <= last+time.Second
			}
			until := max(s.at+s.took, delayed[s.who]) + causeWindow
			return e.Who == s.who && e.At >= s.at-slowResponse && e.At < until
		}
		if e.Kind == bridge.Launch {
			restarted[e.Who] = e.At >= last
		} else if !restarted[e.Who] && slices.ContainsFunc(in.steps, concerns) {
			causes = append(causes, e)
			if !in.wasWritten() {
				delayed[e.Who] = e.At
			}
		}
	}
	return causes
}

// conclusion says what the output has of a record.
func (t *pipelineTest) conclusion(in *input, out *scan) string {
	c := out.copies[in.index]
	var places []string
	for _, p := range c.positions {
		places = append(places, p.String())
	}
	if more := c.committed - len(places); more > 0 {
		places = append(places, fmt.Sprint(more, " more"))
	}
	switch {
	case c.committed > 0:
		return "finds its output at " + strings.Join(places, " and ")
	case c.aborted > 0:
		return "finds its output only in an aborted transaction"
	case c.open > 0:
		return "finds its output only in a transaction that was never committed"
	case in.fetches == 0:
		return "finds no output: the record was never fetched"
	case in.deliveries > 1 && !in.committed:
		return fmt.Sprintf("finds no output: none of its %d deliveries was accepted, and a queue "+
			"archives a record at group.share.delivery.count.limit", in.deliveries)
	case in.wasWritten():
		return "finds no output in " + t.outputNames() + ", although a write was acknowledged" +
			reusedSequence(in, out)
	}
	return "finds no output: it was never written to " + t.outputNames()
}

// reusedSequence explains an acknowledged write whose offset has another record of the same
// producer, or returns "". A broker responds to a retry with the offset of the first attempt.
func reusedSequence(in *input, out *scan) string {
	for _, s := range in.steps {
		w := s.wrote
		if w == nil || s.broker != "" || w.batch.producer == kafka.NoProducerID {
			continue
		}
		for _, f := range out.committed {
			if f.scanPosition != w.scanPosition || f.producer != w.batch.producer {
				continue
			}
			other := "another record"
			if f.input != nil {
				other = fmt.Sprintf("record %.80q", f.input.id)
			}
			return fmt.Sprintf(": the client had already used sequence number %d for %s, so the broker "+
				"took this write for a retry. That is a bug in the client", w.batch.sequence, other)
		}
	}
	return ""
}
