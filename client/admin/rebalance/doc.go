// Package rebalance plans and executes the reassignments of `odradek cluster balance` and `odradek
// cluster drain`. It describes a cluster to core/placement through Kafka's own APIs, and so
// also works with Apache Kafka.
//
// The controller's healer and other operators may reassign partitions at the same time. A move is
// therefore checked again just before it starts, and one that is in flight is never resubmitted. A
// plan waits for the healer's moves, and takes one over only if its target must change.
//
// Read layout.go, plan.go and execution.go, in that order. See docs/operate/scale.md.
package rebalance
