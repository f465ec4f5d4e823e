// Package logdir prepares a log directory before the broker boots: it takes the lock, reads the
// files that startup depends on, and waits for free space.
//
// What it must never do: write to a directory that it has not locked.
//
// Read open.go first. The page is docs/operations.md.
package logdir
