// Package replication keeps the replicas of a partition identical. Followers fetch from the leader
// and truncate by leader epoch; leaders propose ISR changes to the controller; corrupt replicas are
// repaired from their peers.
//
// Invariant: a follower fetches from its flushed end offset, so the high watermark covers only
// records that the whole ISR has flushed. Package replica has the rules. No committed record
// is discarded before its replacement is verified (replacement.go).
//
// Read fetcher.go, fetcher_truncation.go and isr.go. See docs/internals/replication.md.
package replication
