// Package rawconn sends Kafka requests over one connection without a client library. It does no
// routing, retries or version negotiation.
//
// A node joins its cluster with it, so that the broker links no client library. The benchmarks use
// it to keep the client's CPU cost low, the CLI to find the step at which a handshake fails, and
// the web console to verify credentials.
package rawconn
