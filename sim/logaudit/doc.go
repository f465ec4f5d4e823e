// Package logaudit recomputes what a replica derives from its batches, and compares the two: leader
// epochs, producer state, the last stable offset, aborted transactions and the deadlines of sweeps.
//
// It reads the segment files itself, and must share no logic with core/log. It never changes a log
// or a disk. Read files.go, then replay.go and check.go. See docs/internals/simulation.md.
package logaudit
