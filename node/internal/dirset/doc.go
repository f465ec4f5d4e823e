// Package dirset prepares a node's log directories before the broker boots: it locks them, imports
// what Apache Kafka left in them, and waits for free space.
//
// What it must never do: write to a directory that it has not locked.
//
// Read set.go first. See docs/operate/operations.md.
package dirset
