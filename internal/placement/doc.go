// Package placement decides which brokers and log directories hold the replicas of each partition.
// The controller's healer and `odradek cluster balance` share it.
//
// The package is deterministic, and never queries or modifies a cluster. Read cluster.go first.
package placement
