// Package telemetry determines which metrics a client should push, and how often (KIP-714).
//
// It parses subscriptions from their settings and matches them against a client. It does not
// decode the pushed metrics or read a clock.
//
// Read subscription.go first. See docs/reference/metrics.md.
package telemetry
