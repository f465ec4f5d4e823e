// Package handover moves a connector between foreground runs and workers.
//
// A source's offsets are in one place at a time. Before the source starts in a place that does not
// hold them, a Claim stops and fences it in the peer that does. One transaction then copies the
// offsets, deletes the originals, and records where they went. That transaction excludes changes of
// the connector in the peer, so the peer cannot start from offsets that are leaving.
//
// Runs and workers do not share an offset topic, because the open transaction of a killed run would
// delay all its readers.
//
// A name does not identify a connector: one that uses other topics is left alone (identity.go).
//
// A run yields to any successor. A worker's connector yields only once an operator has stopped or
// deleted it. The state of Java workers is copied, and never changed.
//
// Read claim.go first. See docs/guides/connect-workers.md.
package handover
