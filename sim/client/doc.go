// Package client is a Kafka client for the simulator. It provides request routing, connections
// over env.Network, and records whose contents identify their producer.
//
// It encodes and decodes with kmsg, which independently checks the broker's codecs. It reports
// protocol violations that no fault can justify: out-of-order, unsolicited or malformed responses,
// and missing responses when no fault is active.
//
// The client must not retry requests, and interprets errors only to update its routing. Retries
// are left to the caller, which records the history.
//
// Start with client.go, then conn.go and record.go. See docs/internals/simulation.md.
package client
