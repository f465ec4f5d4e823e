// Package rawconn sends Kafka requests over one connection without a client library. It does no
// routing, retries or version negotiation.
//
// The benchmarks use it to keep the client's CPU cost low. Package connection uses it to find the
// step at which a handshake fails, and the web console to verify credentials.
package rawconn
