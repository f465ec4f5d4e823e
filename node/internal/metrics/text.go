package metrics

import (
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/VictoriaMetrics/metrics"

	"odradek/core/stats"
)

// flushBytes is the amount of text after which an encoder writes.
const flushBytes = 32 << 10

// encoder writes Prometheus's text format through a small buffer. It does nothing after an error.
type encoder struct {
	to   io.Writer
	text []byte
	err  error
	// family is the name of the metric in the last line.
	family string
}

// write streams the page, one metric after the other.
func (p *page) write(w io.Writer) error {
	e := &encoder{to: w}
	e.offsets(p.groups, "kafka_consumergroup_current_offset",
		func(o stats.GroupOffset) int64 { return int64(o.Offset) })
	e.offsets(p.groups, "kafka_consumergroup_lag", func(o stats.GroupOffset) int64 { return o.Lag })
	for _, g := range p.groups {
		e.beginLine("kafka_consumergroup_members", false)
		e.text = appendSeries(e.text, e.family, "consumergroup", g.ID)
		e.endLine(int64(g.Members), false)
	}
	for _, name := range slices.Sorted(maps.Keys(p.families)) {
		f := p.families[name]
		for i := 0; i < len(f.samples) && e.err == nil; i++ {
			e.beginLine(name, f.isCounter)
			e.text = appendSeries(e.text, name, f.samples[i].Labels...)
			e.endLine(f.samples[i].Value, f.micros)
		}
	}
	for _, line := range p.pushed {
		e.text = append(e.text, line...)
		e.flushAbove(flushBytes)
	}
	e.flushAbove(0)
	return e.err
}

// offsets writes one series for each offset whose value is not negative.
func (e *encoder) offsets(groups []stats.Group, name string, value func(stats.GroupOffset) int64) {
	var prefix []byte
	for _, g := range groups {
		if e.err != nil {
			return
		}
		for i, o := range g.Offsets {
			if i == 0 || o.Topic != g.Offsets[i-1].Topic {
				prefix = appendSeries(prefix[:0], name, "consumergroup", g.ID, "topic", o.Topic)
				prefix = append(prefix[:len(prefix)-1], `,partition="`...)
			}
			if v := value(o); v >= 0 {
				e.beginLine(name, false)
				e.text = append(e.text, prefix...)
				e.text = strconv.AppendInt(e.text, int64(o.Partition), 10)
				e.text = append(e.text, `"}`...)
				e.endLine(v, false)
			}
		}
	}
}

// beginLine writes a metric's type before its first series, if the process exposes metadata.
func (e *encoder) beginLine(name string, isCounter bool) {
	if name == e.family {
		return
	}
	e.family = name
	kind := "gauge"
	if isCounter {
		kind = "counter"
	}
	var comments strings.Builder
	metrics.WriteMetadataIfNeeded(&comments, name, kind)
	e.text = append(e.text, comments.String()...)
}

func (e *encoder) endLine(value int64, micros bool) {
	e.text = append(e.text, ' ')
	if micros {
		e.text = strconv.AppendFloat(e.text, float64(value)/1000, 'f', -1, 64)
	} else {
		e.text = strconv.AppendInt(e.text, value, 10)
	}
	e.text = append(e.text, '\n')
	e.flushAbove(flushBytes)
}

func (e *encoder) flushAbove(bytes int) {
	if len(e.text) <= bytes {
		return
	}
	if e.err == nil {
		_, e.err = e.to.Write(e.text)
	}
	e.text = e.text[:0]
}

// appendSeries formats a metric name with its labels.
func appendSeries(text []byte, name string, labels ...string) []byte {
	text = append(text, name...)
	separator := byte('{')
	for i := 0; i < len(labels); i += 2 {
		text = append(text, separator)
		text = append(text, labels[i]...)
		text = append(text, `="`...)
		text = append(text, escapeLabel(labels[i+1])...)
		text = append(text, '"')
		separator = ','
	}
	if len(labels) > 0 {
		text = append(text, '}')
	}
	return text
}
