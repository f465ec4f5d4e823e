// Package tiered has an operator's tools for a bucket of tiered storage. It lists, verifies,
// downloads and purges topics. That needs no cluster, and tolerates one that uploads, expires and
// rewrites segments meanwhile. The repair files work with a running cluster, after it or the bucket
// has lost data.
//
// Everything in the bucket is untrusted: a name becomes a path only after validation. Only Purge
// and a repair write to the bucket.
//
// Read catalog.go first. Package remote defines the formats. See docs/operate/tiered-storage.md.
package tiered
