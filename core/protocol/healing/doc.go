// Package healing defines the messages of self-healing: the status that the active controller
// returns to tools, the usage that brokers report to it, and the marks on a tool's reassignments.
// All are tagged fields, which Apache Kafka ignores.
//
// The package is deterministic. Read status.go first. See docs/operate/scale.md.
package healing
