// Package telemetry decides which metrics a client is asked to push, and how often (KIP-714).
//
// It reads subscriptions from their settings and matches them against a client. It never looks
// into what is pushed, and has no clock.
//
// Read subscription.go first. docs/metrics.md describes the behaviour.
package telemetry
