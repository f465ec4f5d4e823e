package testbed

import (
	"bytes"
	"slices"

	"odradek/client/gateway"
)

// Records are sequences of records by partition.
type Records map[gateway.TopicPartition][]gateway.Record

// Add appends a deep copy of a record.
func (all Records) Add(to gateway.TopicPartition, r gateway.Record) {
	r.Key, r.Value, r.Headers = bytes.Clone(r.Key), bytes.Clone(r.Value), slices.Clone(r.Headers)
	for i, h := range r.Headers {
		r.Headers[i].Value = bytes.Clone(h.Value)
	}
	all[to] = append(all[to], r)
}

// Equal reports whether two records are equal, ignoring their offsets. Null and empty values are
// different.
func Equal(a, b gateway.Record) bool {
	same := func(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }
	return same(a.Key, b.Key) && same(a.Value, b.Value) && a.Timestamp == b.Timestamp &&
		slices.EqualFunc(a.Headers, b.Headers, func(a, b gateway.Header) bool {
			return a.Key == b.Key && same(a.Value, b.Value)
		})
}
