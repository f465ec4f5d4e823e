// Package quota determines which quota applies to a client and computes throttle times.
//
// Rules holds the configured quotas and resolves a client to a Limit, with Kafka's precedence.
// Buckets tracks the usage of each Limit. A Bucket is a token bucket that stores a single
// timestamp: the time at which the quota's rate will have covered all usage so far. If that time is
// in the future, the difference is the client's debt, and the client is throttled. Otherwise it is
// credit for a burst.
//
// The package reads no clock, never blocks and uses only integer arithmetic. Its memory is
// bounded regardless of the names that clients send.
//
// Read bucket.go first. See docs/operate/security.md. Sources: KIP-13, KIP-55, KIP-124, KIP-599,
// KIP-612.
package quota
