// Package clientmetrics serves GetTelemetrySubscriptions and PushTelemetry (KIP-714). Matching
// subscriptions and decoding pushed metrics run on a worker thread.
package clientmetrics
