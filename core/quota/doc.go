// Package quota decides which quota applies to a client, and for how long the client is throttled.
//
// Rules holds the configured quotas and resolves a client to a Limit, with Kafka's precedence.
// Buckets holds what each Limit has used. A Bucket is a token bucket kept as one instant: the time
// at which all use so far is paid for at the quota's rate.
//
// The package has no clock, never waits and computes with integers only. Its memory is bounded
// whatever names clients send.
//
// Read bucket.go first. docs/quotas.md describes the behaviour. Source: KIP-13, KIP-55, KIP-124,
// KIP-599, KIP-612.
package quota
