// Package timekeeper runs a node's walltime.Arbiter on shard 0. It polls the clocks of other nodes,
// stores the last trusted time, passes each verdict to all shards, and reports it.
//
// A check never waits for the disk or for another shard. Start with keeper.go. See
// docs/operate/troubleshoot.md.
package timekeeper
