// Package frames checks the traffic on jepsen/oracle connections against sim/model. The requests
// come from oracle scripts or from the generator in sim/model/ask.
//
// Run against Apache Kafka through cmd/oracle, it tests the model and must find no mismatch. Run
// against Odradek, it tests the broker.
//
// Read transport.go, then drawn.go. See also docs/simulation.md.
package frames
