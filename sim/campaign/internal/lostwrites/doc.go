// Package lostwrites is the workload in which one node has a disk that loses and
// misdirects writes while reporting success.
//
// After the faults, an operator applies the documented remedies: an empty disk, an unclean election
// or a backup. The runs have no bit rot, directed scenarios or UnregisterBroker, which could leave
// the only copy of committed records on the faulty disk.
//
// No client check is relaxed. The node must repair itself, or refuse to start with an error that
// names a remedy, and all replicas must end up with the same batches. The damage that no node can
// detect is listed in limits.go. Read workload.go first. See docs/internals/integrity.md.
//
// The faults affect only file contents, on one node with one log directory. They never affect the
// file system's own metadata.
package lostwrites
