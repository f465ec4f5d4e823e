// Package variant declares the decisions of the protocol that a simulated run may replace. It has
// no rules: Kafka's stay at the call sites, and the others are in lab/protocols.
//
// A rule is a pure function of its argument. A real node has nil Rules.
package variant
