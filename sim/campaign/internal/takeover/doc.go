// Package takeover checks that a single node can start from a log directory written by Apache
// Kafka. It generates such a directory, with open transactions, compacted logs, groups, replicas of
// lost brokers and logs that must stay offline, and checks what the broker serves from it.
//
// Read workload.go first, then directory.go.
package takeover
