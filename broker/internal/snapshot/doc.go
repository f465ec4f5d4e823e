// Package snapshot reads and writes metadata snapshots in Kafka's format (KIP-630), and applies
// metadata batches to an image. It has no state; package cluster decides when to take a snapshot.
package snapshot
