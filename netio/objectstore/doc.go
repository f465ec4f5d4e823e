// Package objectstore implements env.ObjectStore for an S3 bucket and for a directory, and for a
// rehearsal's copy-on-write overlay of either.
//
// Open returns a Store, which all loops of a process share. Store.Bind connects it to a shard's
// loop, and Run provides a loop for programs that have no shard. Each request runs on its own
// goroutine and completes as an event of the loop.
//
// What it must never do: repeat a request that may have taken effect, make a request in Open, wait
// for a request in Close, or report an error other than env.ErrUnavailable for a write that may
// have taken effect.
//
// Invariants: a call returns by its deadline or idle timeout even if the request hangs. The number
// of requests that access the store, including abandoned ones, is limited.
//
// Even reads need s3:ListBucket for the store's prefix, because S3 otherwise reports a missing
// object as denied. Google Cloud Storage applies If-Match only to reads, Garage has no conditional
// writes, and Azure Blob Storage has them only in its own API, for which there is no backend.
//
// Read store.go first. Package core/env/envtest has the contract test.
package objectstore
