package simserve

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

// backlogBytesMax is the amount of unread output from which events are omitted.
const backlogBytesMax = 4 << 20

// servePrinter formats stdout. Its methods are safe for concurrent use, and do not wait.
type servePrinter struct {
	*spool
	asJSON bool
	// withSeed is set if the events of several seeds are interleaved.
	withSeed bool
	omitted  atomic.Int64
}

// header starts each line of --json.
type header struct {
	Type string `json:"type"`
	Seed uint64 `json:"seed"`
}

type readyFields struct {
	Bootstrap string `json:"bootstrap"`
	API       string `json:"api"`
	Registry  string `json:"registry,omitempty"`
}

type eventFields struct {
	AtMs int64            `json:"at_ms"`
	Kind bridge.EventKind `json:"kind,omitempty"`
	Who  string           `json:"who"`
	Text string           `json:"text"`
}

type resultFields struct {
	Verdict     apprun.Verdict `json:"verdict"`
	Rule        string         `json:"rule"`
	Error       string         `json:"error"`
	Warning     string         `json:"warning,omitempty"`
	Record      string         `json:"record"`
	Story       []eventFields  `json:"story"`
	Counts      *apprun.Counts `json:"counts"`
	Faults      int            `json:"faults"`
	SimulatedMs int64          `json:"simulated_ms"`
	WallMs      int64          `json:"wall_ms"`
}

// jsonLine has one of the three groups of fields.
type jsonLine struct {
	header
	*readyFields
	*eventFields
	*resultFields
}

// text prints lines, except with --json.
func (p *servePrinter) text(text string) {
	if !p.asJSON {
		p.add(readable.Escape(text, "\n\t"))
	}
}

// json prints a line, only with --json.
func (p *servePrinter) json(line jsonLine) {
	if p.asJSON {
		encoded, _ := cli.EncodeJSON(line) // it has only strings and integers
		p.add(encoded)
	}
}

func (p *servePrinter) ready(seed uint64, f readyFields) {
	text := fmt.Sprintf("seed %d: ready at %s with the API at %s", seed, f.Bootstrap, f.API)
	if f.Registry != "" {
		text += " and the schema registry at " + f.Registry
	}
	p.text(text)
	p.json(jsonLine{header: header{"ready", seed}, readyFields: &f})
}

func (p *servePrinter) event(seed uint64, e bridge.Event) {
	if p.backlog() >= backlogBytesMax {
		p.omitted.Add(1)
		return
	}
	p.reportOmitted(seed, e.At)
	p.printEvent(seed, e)
}

func (p *servePrinter) reportOmitted(seed uint64, at time.Duration) {
	if n := p.omitted.Swap(0); n > 0 {
		p.printEvent(seed, bridge.Event{At: at, Kind: bridge.Notice, Who: bridge.Tester,
			Text: "omitted " + units.Plural(n, "event") + " while stdout was not being read"})
	}
}

func (p *servePrinter) printEvent(seed uint64, e bridge.Event) {
	prefix := ""
	if p.withSeed {
		prefix = fmt.Sprintf("seed %-3d", seed)
	}
	p.text(prefix + e.String())
	p.json(jsonLine{header: header{"event", seed}, eventFields: new(fieldsOf(e))})
}

func fieldsOf(e bridge.Event) eventFields {
	return eventFields{AtMs: e.At.Milliseconds(), Kind: e.Kind, Who: e.Who, Text: e.Text}
}

func (p *servePrinter) result(o *outcome) {
	p.reportOmitted(o.Report.Seed, o.Report.Simulated)
	p.text(o.Summary())
	fields := &resultFields{Verdict: o.Verdict, Story: []eventFields{}, Counts: o.Counts,
		Faults: o.Faults, SimulatedMs: o.Report.Simulated.Milliseconds(), WallMs: o.wall.Milliseconds()}
	fields.Warning = o.Warning
	if o.Err != nil {
		fields.Error = o.Err.Error()
		p.text("\n" + fields.Error + "\n")
	}
	if o.Verdict == apprun.BrokerBug {
		fields.Rule = o.Report.Failure.Rule
	}
	if v, ok := errors.AsType[*apprun.Violation](o.Err); ok {
		fields.Rule = v.Rule
		fields.Record = v.Record
		for _, e := range v.Story {
			fields.Story = append(fields.Story, fieldsOf(e))
		}
	}
	p.json(jsonLine{header: header{"result", o.Report.Seed}, resultFields: fields})
}
