// Package remote defines what tiered storage keeps in an object store, and how it is changed.
// Brokers, the simulator and the command line all use it, so it is deterministic.
//
//	cluster                     Owner: the cluster that may write, and its generation
//	backups/GENERATION          Backup: the metadata other than tiered topics
//	probes/NAME                 scratch objects that test conditional writes
//	restores/GENERATION         which backup was restored into that generation
//	topics/DIR/topic            Topic: name, settings and state
//	topics/DIR/restore          the state of the topic's latest restore; see package restore
//	topics/DIR/P/manifest       Manifest: the segments of partition P
//	topics/DIR/P/NAME.segment   Segment: record batches and a trailer
//	topics/DIR/P/NAME.page      older entries of the manifest
//
// Segments and pages are immutable, and their names are never reused. The other objects change only
// by compare-and-swap (CAS), which is the commit point of every operation. They are JSON with a
// checksum. The bucket alone is enough for a restore.
//
// DIR is the first 16 characters of the topic ID. A restored topic's new ID starts with the same
// ones. The active controller writes cluster, backups and topic, and leaders write the objects of
// their partitions.
//
// # Invariants
//
//   - A manifest's segments are contiguous, and each ends with a batch that ends at its End.
//   - An object is stored before a manifest refers to it, and deleted only after a commit that
//     does not refer to it and fences its writer.
//   - A writer never reuses the objects of a commit that may have failed.
//   - The Writer of a manifest never decreases.
//
// Read manifest.go first, then bucket.go and orphans.go. See docs/operate/tiered-storage.md.
package remote
