// Package wait sleeps, polls and retries on the system clock, until a context is done.
//
// Deterministic code must wait on its own clock instead. Only Backoff, which is arithmetic, is
// safe there.
package wait
