// Package manifest is what a streams application records about itself in its cluster, so that state
// and offsets are never used by code or topics other than those that produced them.
//
// A [Manifest] holds the [Topology] that was deployed last, and binds each topic name to a topic ID
// and a partition count. Its revisions are in a topic, the [Log]. [Reconcile] is a pure function
// that compares a revision with an instance's topology and with the cluster. It sorts a difference
// into one of three classes:
//
//   - A compatible change yields the next revision, while instances of the earlier ones still run.
//   - An exclusive change is safe only if no other instance runs, for example because it depends on
//     a topic being empty.
//   - A [Conflict] would give wrong results, and stops the instance until a [Declaration] or an
//     operator resolves it.
//
// Committed offsets also carry a [Stamp], which is written in the same transaction as the work. It
// catches what a member with a stale revision would miss.
//
// A revision also lists each [Gap]: deleted input without which an operator lets tasks continue.
//
// The log also records each [Incident]: a restore about which an operator must decide. And it
// records each [Omission]: a topic that a stamp had no space for, and each [Sighting]: a
// sampled key of a co-partitioned input, or a key of a store that a partitioner has not placed.
//
// The streams engine and the command line share this package. Read manifest.go first, then
// reconcile.go.
package manifest
