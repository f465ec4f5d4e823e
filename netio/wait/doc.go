// Package wait sleeps, polls and retries on the system clock, until a context is done.
//
// Deterministic code must wait on its own clock instead. It may only use Backoff, which reads no
// clock.
package wait
