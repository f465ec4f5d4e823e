package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/base/units"
)

// figure defines one line of the table and the chart.
type figure struct {
	// label has its link text in brackets, and link is the target.
	label, link string
	// result names the benchmark's result, and where selects among its rows.
	result string
	where  row
	// field is the JSON field with the value, which is divided by divisor if that is set.
	field   string
	divisor float64
	// moreIsBetter is set for a rate, and not for a cost.
	moreIsBetter bool
	// diskIsLimit takes the limit from the rows of the disk, instead of from the field "limit".
	diskIsLimit bool
	// alone is set for a figure that is not compared with Kafka, and therefore not in the chart.
	alone bool
}

const (
	cpuField    = "cpuSecondsPerGib"
	trafficLink = "#realistic-traffic"
)

var figures = []figure{
	{label: "[Single-record requests] per second", link: "#small-requests", result: "small",
		field: "requestsPerSecond", moreIsBetter: true},
	{label: "[Writes of 1 MiB batches], MiB/s", link: "#bulk-produce", result: "bulk",
		field: "mibPerSecond", moreIsBetter: true, diskIsLimit: true},
	latencyFigure("median", "p50Us"),
	latencyFigure("p99", "p99Us"),
	replayFigure("the page cache", "cached"),
	replayFigure("disk", "disk"),
	{label: "One node: bytes read per byte of a [cold 64 KiB fetch]", link: "#replay",
		result: "seeks", where: row{"source": "disk"}, field: "readPerServed"},
	mixedFigure("without a replay, ms", "mixed", false, "p99Ms"),
	mixedFigure("with a replay, ms", "mixed", true, "p99Ms"),
	mixedFigure("with a replay, divided by that without", "mixed", true, "p99Ratio"),
	mixedFigure("with a replay at 100 MiB/s, ms", "throttled", true, "p99Ms"),
	mixedFigure("with a replay at 100 MiB/s, divided by that without", "throttled", true, "p99Ratio"),
	{label: "[lz4 over TLS] with a consumer, MiB/s", link: trafficLink, result: "lz4-tls-3",
		field: "mibPerSecond", moreIsBetter: true},
	{label: "[lz4 over TLS] with a consumer, CPU s/GiB", link: trafficLink, result: "lz4-tls-3",
		field: cpuField},
	trafficFigure("[lz4 over TLS] with a consumer", "lz4-tls"),
	trafficFigure("[lz4] produce", "lz4"),
	trafficFigure("[snappy] produce", "snappy"),
	trafficFigure("[zstd] produce", "zstd"),
	trafficFigure("[gzip] produce", "gzip"),
	trafficFigure("[TLS] produce", "tls-produce"),
	trafficFigure("[TLS] consume", "tls-consume"),
	trafficFigure("[1,000 partitions], 1 KB batches", "wide"),
	trafficFigure("[100 partitions] with a consumer", "tail-100"),
	trafficFigure("[1,000 partitions] with a consumer", "tail-1000"),
	trafficFigure("[10,000 partitions] with a consumer", "tail-10000"),
	headerOnlyFigure("zstd"),
	headerOnlyFigure("gzip"),
}

func latencyFigure(quantile, field string) figure {
	return figure{label: "[Acknowledgement latency] at 1,000 records/s, " + quantile + ", ms",
		link: "#produce-latency", result: "latency", where: row{"phase": "quiet"},
		field: field, divisor: 1000, diskIsLimit: true}
}

func replayFigure(from, source string) figure {
	return figure{label: "One node: [replay] from " + from + ", CPU s/GiB", link: "#replay",
		result: "replay", where: row{"source": source}, field: cpuField}
}

func mixedFigure(phase, name string, replay bool, field string) figure {
	return figure{label: "[End-to-end p99] " + phase, link: "#mixed-load", result: name,
		where: row{"replay": replay}, field: field}
}

func trafficFigure(load, name string) figure {
	return figure{label: "One node: " + load + ", CPU s/GiB", link: trafficLink, result: name,
		field: cpuField}
}

func headerOnlyFigure(codec string) figure {
	load := "[" + codec + "] produce with `compressed.batch.validation=header`"
	f := trafficFigure(load, codec+"-header")
	f.alone = true
	return f
}

// plainLabel returns the label without the brackets of its link.
func (f figure) plainLabel() string {
	return strings.NewReplacer("[", "", "]", "").Replace(f.label)
}

// line is a figure with its values.
type line struct {
	figure
	odradek, kafka float64
	// limit is 0 if there is none.
	limit        float64
	kafkaVersion string
	// source describes the machine and the build of Odradek.
	source string
	// caveats is empty, or has a clause for each condition that distorted the figures.
	caveats string
}

// linesOf returns a line for each figure whose benchmark has a result.
func linesOf(all results) (lines []line, _ error) {
	for _, f := range figures {
		r, ok := all[f.result]
		if !ok {
			continue
		}
		l, err := f.read(r)
		if err != nil {
			return nil, fmt.Errorf("result %s: %w", f.result, err)
		}
		lines = append(lines, l)
	}
	return lines, nil
}

// read extracts the figure from a result. Every benchmark prints Odradek's row first.
func (f figure) read(r result) (line, error) {
	rows := slices.DeleteFunc(slices.Clone(r.Rows), func(one row) bool { return !one.has(f.where) })
	i := slices.IndexFunc(rows, func(one row) bool { return one["measured"] == kafkaName })
	if len(rows) == 0 || (i < 1 && !f.alone) {
		return line{}, fmt.Errorf("the rows of Odradek and %s are incomplete", kafkaName)
	}
	ours := rows[0]
	var theirs row
	if !f.alone {
		theirs = rows[i]
	}
	l := line{figure: f, odradek: f.value(ours), kafka: f.value(theirs), source: r.Machine,
		kafkaVersion: strings.TrimSuffix(r.Kafka, ".0")}
	if ours["fullIsr"] == false || theirs["fullIsr"] == false {
		l.caveats += "; an ISR was not full"
	}
	if ours["enoughFiles"] == false {
		l.caveats += "; file limit too low"
	}
	if r.Odradek != "" {
		l.source += ", Odradek " + r.Odradek
	}
	if l.odradek <= 0 || (l.kafka <= 0 && !f.alone) {
		return l, fmt.Errorf("%s is missing or zero; run this benchmark again", f.field)
	}
	if f.field == cpuField {
		l.limit, _ = ours["limit"].(float64)
		l.kafka *= withoutCompiler(theirs)
	}
	for _, one := range rows {
		if f.diskIsLimit && (one["measured"] == "disk" || one["measured"] == "disk direct") {
			l.limit = max(l.limit, f.value(one))
		}
	}
	return l, nil
}

// withoutCompiler returns the share of a row's CPU time that was not spent compiling. A JVM on busy
// cores keeps compiling for many minutes, which a long-running broker would not.
func withoutCompiler(r row) float64 {
	percent, _ := r["compilerPercent"].(float64)
	return 1 - percent/100
}

func (f figure) value(r row) float64 {
	value, _ := r[f.field].(float64)
	return value / cmp.Or(f.divisor, 1)
}

// advantage is the factor by which Odradek is better. It is below 1 if Odradek loses.
func (l line) advantage() float64 {
	if l.moreIsBetter {
		return l.odradek / l.kafka
	}
	return l.kafka / l.odradek
}

// tied reports whether the advantage, in either direction, would be shown as 1.00.
func (l line) tied() bool { return max(l.advantage(), 1/l.advantage()) < 1.005 }

func (l line) lost() bool { return l.advantage() < 1 && !l.tied() }

// verdict describes the advantage, such as "2.1× worse".
func (l line) verdict() string {
	factor, word := l.advantage(), "better"
	if l.lost() {
		factor, word = 1/factor, "worse"
	}
	switch {
	case l.tied():
		return "equal"
	case factor < 1.1:
		return fmt.Sprintf("%.2f× %s", factor, word)
	case factor < 10:
		return fmt.Sprintf("%.1f× %s", factor, word)
	}
	return fmt.Sprintf("%.0f× %s", factor, word)
}

// compared returns the lines that have a figure of Kafka.
func compared(lines []line) []line {
	return slices.DeleteFunc(slices.Clone(lines), func(l line) bool { return l.alone })
}

// distinct returns the different values of a property, in the order of the lines.
func distinct(lines []line, property func(line) string) (values []string) {
	for _, l := range lines {
		if value := property(l); !slices.Contains(values, value) {
			values = append(values, value)
		}
	}
	return values
}

// kafkaTitle names Kafka with its version. If the lines have several, mixed is set instead, and
// each line must show its own.
func kafkaTitle(lines []line) (title string, mixed bool) {
	versions := distinct(lines, func(l line) string { return l.kafkaVersion })
	if len(versions) != 1 {
		return "Apache Kafka", true
	}
	return "Apache Kafka " + versions[0], false
}

// formatNumber rounds to three significant digits, and omits trailing zeros after the point.
func formatNumber(x float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', 2, 64), 64) // it is a number
	if rounded >= 1000 {
		return units.Count(int64(math.Round(rounded)))
	}
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
