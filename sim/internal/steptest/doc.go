// Package steptest has no code of its own. Its tests enumerate what can happen to whole simulated
// nodes.
//
// Those in steps_test.go interrupt multi-step work at every step, and compare what clients then
// read with a model. The orders files enumerate the orders of messages: of frames between the nodes
// of a cluster (orders_cluster_test.go), and of mailbox messages between two shards
// (orders_shards_test.go).
//
// Read steps_test.go first. See docs/internals/step-checks.md.
package steptest
