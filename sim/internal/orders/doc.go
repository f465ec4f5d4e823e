// Package orders has only tests. They enumerate the orders of messages on simulated brokers: of
// frames between the nodes of a cluster (cluster_test.go), and of mailbox messages between two
// shards (shards_test.go). See docs/internals/step-checks.md.
package orders
