// Package quota determines which quota applies to a client and computes throttle times.
//
// Rules holds the configured quotas and resolves a client to a Limit, with Kafka's precedence.
// Buckets tracks the usage of each Limit. A Bucket is a token bucket stored as one instant: the
// time at which all usage so far is repaid at the quota's rate.
//
// The package reads no clock, never blocks and uses only integer arithmetic. Its memory is
// bounded regardless of the names that clients send.
//
// Read bucket.go first. See docs/quotas.md. Sources: KIP-13, KIP-55, KIP-124, KIP-599, KIP-612.
package quota
