// Package offsetmap translates between the offsets of a partition and those of its mirror.
//
// The difference between a record's two offsets changes at every transaction marker, aborted
// record and compaction gap. A Map stores the bounds of that difference for ranges of offsets, so
// its size depends on how much the logs drift apart and not on the number of records.
//
// A translation is never past a record that the consumer has not read. This also holds for any
// subset of a map's segments: losing a segment only makes translation less precise.
//
// Read map.go first.
package offsetmap
