// Package pebblestore keeps the stores of a streams application on disk, in
// Pebble, for state that exceeds memory. Pass the result of [New] as the backend
// in streams.Config.
//
// All stores of an instance share one database in its state directory, so
// Pebble's memory does not grow with the number of stores and partitions. There is
// no write-ahead log: after a crash, the changelog supplies the changes that had
// not been flushed. A corrupt database is discarded, and its stores are restored.
//
// Other disk failures are returned as errors, with one exception: Pebble cannot
// continue after a failed write to its manifest, so the process logs that and
// exits with status 1. No committed data is lost in either case.
//
// Read backend.go first.
package pebblestore
