// Package logging provides the log/slog handler of a real or simulated node. It formats events
// as text or JSON, filters them by level and rate-limits repeats. Queue decouples it from a
// slow stderr.
//
// Invariants: each event is one line, whatever its text contains. Memory is bounded. Every
// suppressed or dropped event is counted in a later line.
//
// It never blocks a caller on output, and reads no clock other than Options.Now.
//
// Read handler.go first, then limit.go. See docs/operate/monitor.md.
package logging
