// Package logdir inspects, locks and initializes a log directory while no broker runs on it, for a
// starting node and for the commands that prepare one.
//
// What it must never do: write to a directory that it has not locked.
//
// Read open.go first. See docs/operate/disks.md.
package logdir
