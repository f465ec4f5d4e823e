package graph

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
)

// truncateHeader marks the event with which the PostgreSQL source removes all earlier rows of a
// topic; see connect/internal/exact.
const truncateHeader = "__odradek.truncate"

const errTruncated gateway.PermanentError = "a table cannot apply a truncate event, so it would " +
	"keep the removed rows"

// IsTruncate reports whether r is a truncate event. A compacted topic has empty bytes in place of
// its null key, and of its value if that is null.
func IsTruncate(r *gateway.Record) bool {
	marks := func(h gateway.Header) bool { return h.Key == truncateHeader }
	return len(r.Key) == 0 && slices.ContainsFunc(r.Headers, marks)
}

// CheckTruncate fails if r is a truncate event in a topic that fills a table. The event concerns
// all partitions, but only one task receives it.
func (g *Graph) CheckTruncate(topic string, r *gateway.Record) error {
	if !IsTruncate(r) || !g.FillsTable(topic) {
		return nil
	}
	return fmt.Errorf("%w, stop all instances, delete the output topics that have those rows, and "+
		"run: odradek streams reset %s --execute", truncateError(topic, r), g.Application)
}

// truncateError relies on the source, which gives the event a millisecond of its own.
func truncateError(input string, r *gateway.Record) error {
	return fmt.Errorf("%w; to keep only the later ones, call "+
		"Topology.StartAtTime(time.UnixMilli(%d), %q)", errTruncated, r.Timestamp+1, input)
}
