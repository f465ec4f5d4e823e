// Package catalog records a node's replicas, and decides what startup does with each of them.
//
// For each replica, the catalogue has its log directory and whether it has had records. It is kept
// in the metadata directory, so it outlives a data disk, a partition directory and a log's State.
//
// Invariants, which package storage maintains:
//   - No record counts as flushed before the replica's entry durably has HadRecords.
//   - A copy in an entry's Dir or Target has all flushed records, unless an operator replaced it.
//   - The lack of an entry proves nothing while Node.Outdated is set.
//
// Read catalog.go, decide.go, format.go and file.go. See docs/internals/catalogue.md.
package catalog
