// Package tiered checks tiered storage. The other clients and checkers run on tiered topics
// unchanged, so this package adds only what they cannot see:
//
//	bucket.go, content.go  every change of the bucket, at the moment that it takes effect
//	replicas.go            the replicas and their responses, against the bucket
//	convergence.go         what must be uploaded and deleted once the faults have ended
//	sized.go               a topic whose retention is known to the byte
//	restore*.go            a client that deletes topics and restores them
//
// It reads the bucket directly, which takes no simulated time. The scripted failures are in
// package scenarios. See docs/reference/simulation-rules.md.
package tiered
