// Package health observes the shards of a running node from other threads. Its watchdog detects a
// stalled shard, and it provides the results of /healthz, /readyz and /insyncz.
//
// What it must never do: touch a broker.Shard outside that shard's thread.
//
// Read shards.go first. The page is docs/logging.md.
package health
