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
}

// benchmarks are in the order in which they run. The rows of one invocation share a warm Kafka.
var benchmarks = []benchmark{
	{[]string{"lz4", "snappy", "zstd", "gzip", "tls-produce", "tls-consume", "lz4-tls", "tail-100",
		"wide", "tail-1000"}, "traffic ROWS"},
	{[]string{"lz4-tls-3"}, "traffic lz4-tls --nodes 3 --time 10s --warm-up 50s"},
	{[]string{"tail-10000"}, "traffic ROWS --time 10s --warm-up 20s --timeout 10m"},
	{[]string{"small"}, "bulk --connections 64 --in-flight 8 --batch 170 --record 100 --time 8s"},
	{[]string{"bulk"}, "bulk --connections 6 --rounds 5 --time 4s --warm-up 30s"},
	{[]string{"replay"}, "replay --bytes 512MiB"},
	{[]string{"latency"}, "latency --time 4s --warm-up 4m"},
	{[]string{"mixed"},
		"mixed --rounds 2 --rate 2000 --samples 1000 --backlog 2GiB --time 30s --warm-up 1s"},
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
