// Package logging is the log/slog handler of a node, real or simulated. It formats events as text
// or JSON, filters them by level and limits repeats. Queue decouples it from a slow stderr.
//
// Invariants: one event is one line, whatever its text contains; memory is bounded; every event
// that is suppressed or dropped is counted in a later line.
//
// What it must never do: make a caller wait for output, or read a clock other than Options.Now.
//
// Read handler.go first, then limit.go. The page is docs/logging.md.
package logging
