// Package lineage identifies the history of a metadata log, which differs between two quorums that
// share a cluster ID.
//
// The identity is derived from committed records alone. Nothing is added to the log, so directories
// and peers of Apache Kafka and of earlier releases have one too. Package quorum compares it with
// the peers'. See docs/membership.md.
package lineage
