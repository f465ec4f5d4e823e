// Package frames checks the traffic on jepsen/oracle connections against sim/model. The requests
// come from oracle scripts or from the generator in sim/model/generate.
//
// When dev/oracle runs it against Apache Kafka, it tests the model: a mismatch means that the model
// is wrong. When it runs against Odradek, it tests the broker.
//
// Read transport.go, then drawn.go. See also docs/internals/simulation.md.
package frames
