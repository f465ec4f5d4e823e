// Package tiered lists, verifies, downloads and purges the topics in a bucket of tiered storage. It
// needs no cluster, and tolerates one that uploads, expires and rewrites segments meanwhile.
//
// Everything in the bucket is untrusted: a name becomes a path only after validation. Only Purge
// writes to the bucket.
//
// Read catalog.go first. Package remote defines the formats. See docs/operate/tiered-storage.md.
package tiered
