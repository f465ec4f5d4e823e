// Package health observes the shards of a running node from other threads. Its watchdog detects a
// stalled shard, and it provides the results of /healthz, /readyz and /insyncz.
//
// The package must never touch a broker.Shard outside that shard's thread.
//
// Read shards.go first. See also docs/operate/logging.md.
package health
