// Package logdir prepares the log directories before the broker boots: it takes the locks, reads
// the files that startup depends on, and waits for free space.
//
// What it must never do: write to a directory that it has not locked.
//
// Read set.go first. See docs/operations.md.
package logdir
