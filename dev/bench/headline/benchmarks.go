package main

import (
	"fmt"
	"slices"
	"strings"
)

// benchmark is one invocation of `odradek bench`.
type benchmark struct {
	// names are those of its results. Only bench traffic has several, one for each row.
	names []string
	// arguments follow `odradek bench`. The selected names replace the word ROWS.
	arguments string
	rivals    rivals
}

// rivals says with which brokers Odradek takes turns.
type rivals int

const (
	kafkaAndBaseline rivals = iota
	// onlyKafka is for long benchmarks whose figures vary too much to compare two builds.
	onlyKafka
	// noRivals is for a setting that Kafka does not have.
	noRivals
)

const mixedLoad = "mixed --rounds 2 --rate 2000 --samples 1000 --backlog 2GiB --warm-up 1s"

// benchmarks are in the order in which they run. The rows of one invocation share a warm Kafka.
var benchmarks = []benchmark{
	{names: []string{"lz4", "snappy", "zstd", "gzip", "tls-produce", "tls-consume", "lz4-tls",
		"tail-100", "wide", "tail-1000"}, arguments: "traffic ROWS"},
	{names: []string{"zstd-header", "gzip-header"}, arguments: "traffic ROWS", rivals: noRivals},
	{names: []string{"lz4-tls-3"}, arguments: "traffic lz4-tls --nodes 3 --time 10s --warm-up 50s"},
	{names: []string{"tail-10000"}, arguments: "traffic ROWS --time 10s --warm-up 20s --timeout 10m"},
	{names: []string{"small"},
		arguments: "bulk --connections 64 --in-flight 8 --batch 170 --record 100 --time 8s"},
	{names: []string{"bulk"}, arguments: "bulk --connections 6 --rounds 5 --time 4s --warm-up 30s"},
	{names: []string{"replay"}, arguments: "replay --bytes 512MiB"},
	{names: []string{"seeks"}, arguments: "replay --bytes 512MiB --seeks 100 --warm-up 0s"},
	{names: []string{"latency"}, arguments: "latency --time 4s --warm-up 4m"},
	{names: []string{"mixed"}, arguments: mixedLoad + " --time 30s", rivals: onlyKafka},
	{names: []string{"throttled"}, arguments: mixedLoad + " --time 20s --replay-rate 100MiB",
		rivals: onlyKafka},
}

func allNames() (names []string) {
	for _, b := range benchmarks {
		names = append(names, b.names...)
	}
	return names
}

// parseNames returns the names in a list that is separated by commas or spaces, or all names if it
// is empty.
func parseNames(list string) ([]string, error) {
	known := allNames()
	names := strings.Fields(strings.ReplaceAll(list, ",", " "))
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("unknown row %q; use %s", name, strings.Join(known, ", "))
		}
	}
	if len(names) == 0 {
		return known, nil
	}
	return names, nil
}

// plan returns the invocations that produce the named results, and no others.
func plan(names []string) (planned []benchmark) {
	unwanted := func(name string) bool { return !slices.Contains(names, name) }
	for _, b := range benchmarks {
		b.names = slices.DeleteFunc(slices.Clone(b.names), unwanted)
		b.arguments = strings.Replace(b.arguments, "ROWS", strings.Join(b.names, " "), 1)
		if len(b.names) > 0 {
			planned = append(planned, b)
		}
	}
	return planned
}

// rowsOf returns the part of the output that belongs to one result.
func (b benchmark) rowsOf(name string, output []row) []row {
	if len(b.names) == 1 {
		return output
	}
	return slices.DeleteFunc(slices.Clone(output), func(r row) bool { return r["row"] != name })
}
