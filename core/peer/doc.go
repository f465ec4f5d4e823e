// Package peer is the Kafka protocol client for requests between nodes: to voters, the active
// controller and partition leaders.
//
// A Peer is a connection to one address of one node, and reconnects on demand. Responses arrive in
// request order, so a long poll needs its own Peer.
//
// Each connection starts with ApiVersions, because the peer may run another release of Odradek, or
// Apache Kafka, and may have been replaced since the last connection. That takes one round trip, or
// two with Kafka 4.3 or older, which lacks identityVersion.
//
// A Peer never retries a request, because only the caller knows whether that is safe.
//
// Read peer.go first, then versions.go.
package peer
