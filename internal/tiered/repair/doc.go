// Package repair limits a partial loss in a running cluster to the records that are really gone.
// The topic keeps its ID, and no offset is reused.
//
// If all replicas of a partition are lost, a leader recovers it from the bucket (partitions.go). If
// the bucket has lost an object, intact segments, replicas or a gap replace it (plan.go, apply.go).
// The controller records each loss before it takes effect; see ancestry.Loss.
//
// See docs/operate/partial-loss.md.
package repair
