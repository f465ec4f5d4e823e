package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"odradek/lab/player/clients/ledger"
)

// The units of measures. A Share is between 0 and 1.
const (
	Records      = "records"
	Milliseconds = "ms"
	Bytes        = "bytes"
	Count        = "count"
	Share        = "share"
)

// Measure is a figure that each run yields once.
type Measure struct {
	Name, Unit string
	// Main is set for the measures that a table or a plot shows by default.
	Main bool
	// index is the measure's position in Plan.Measures and in Run.Values.
	index int
}

// Value is one run's value of a measure.
type Value struct {
	Number float64
	// Missing, if not empty, is the reason why there is no number.
	Missing string
	// AtLeast is set for a time that includes a latency or a stall which had not ended.
	AtLeast bool
}

// reading is a measure with its value.
type reading struct {
	name, unit string
	value      Value
}

const nothingSent = "no record was sent"

// Measures lists the measures of clients. They precede the others in Plan.Measures.
func Measures() (measures []Measure) {
	main := []string{"acknowledged", "lost", "duplicated", "unavailability", "latency-p50",
		"latency-p99"}
	for i, r := range read(ledger.Measures{}) {
		measures = append(measures, Measure{r.name, r.unit, slices.Contains(main, r.name), i})
	}
	return measures
}

// ValuesOf converts the clients' figures to the start of Run.Values.
func ValuesOf(m ledger.Measures) (values []Value) {
	for _, r := range read(m) {
		values = append(values, r.value)
	}
	return values
}

func read(m ledger.Measures) []reading {
	count := func(name string, n *int) reading {
		if n == nil {
			return reading{name, Records, Value{Missing: cmp.Or(m.Unmeasured, "it is unknown")}}
		}
		return reading{name, Records, Value{Number: float64(*n)}}
	}
	consumption := func(name string, n *int) reading {
		if m.Readers == 0 {
			return reading{name, Records, Value{Missing: "the scenario has no consumer"}}
		}
		return count(name, n)
	}
	stall := func(name string, d *time.Duration) reading {
		value := durationValue(d, nothingSent)
		value.AtLeast = m.StallUnfinished
		return reading{name, Milliseconds, value}
	}
	readings := []reading{
		count("sent", &m.Sent),
		count("acknowledged", &m.Acknowledged),
		count("failed", &m.Failed),
		count("unknown", &m.Unknown),
		count("pending", &m.Pending),
		count("retries", &m.Retries),
		count("lost", m.Lost),
		count("duplicated", m.Duplicated),
		count("reordered", m.Reordered),
		count("aborted", m.Aborted),
		consumption("consumed", &m.Consumed),
		consumption("redelivered", &m.Redelivered),
		consumption("skipped", m.Skipped),
		stall("unavailability", m.Unavailability),
		stall("longest-stall", m.LongestStall),
	}
	return slices.Concat(readings, readLatency("latency", m.Latency, nothingSent),
		readLatency("end-to-end", m.EndToEnd, "no record was consumed, or a log is unavailable"))
}

// readLatency omits a high percentile of so few records that it would be their maximum.
func readLatency(prefix string, l *ledger.Latency, whyAbsent string) []reading {
	if l == nil {
		l = &ledger.Latency{}
	}
	statistic := func(name string, d *time.Duration, recordsMin int) reading {
		value := durationValue(d, ledger.ErrNoLatency.Error())
		value.AtLeast = d != nil && l.Censored > 0
		switch {
		case l.Count == 0:
			value = Value{Missing: whyAbsent}
		case d != nil && l.Count < recordsMin:
			value = Value{Missing: fmt.Sprintf("it needs %d records per run; send more, or use %s-max",
				recordsMin, prefix)}
		}
		return reading{prefix + "-" + name, Milliseconds, value}
	}
	return []reading{
		statistic("mean", l.Mean, 1),
		statistic("p50", l.P50, 1),
		statistic("p90", l.P90, 10),
		statistic("p99", l.P99, 100),
		statistic("max", l.Max, 1),
	}
}

func durationValue(d *time.Duration, whyAbsent string) Value {
	if d == nil {
		return Value{Missing: whyAbsent}
	}
	return Value{Number: float64(*d) / float64(time.Millisecond)}
}
