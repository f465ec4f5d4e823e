// Package consumergroups is the consumer group workload. Members of both rebalance protocols join,
// consume, commit, stall and crash, and jepsen/check/groups checks their history.
//
// Every group must become stable and consume all records twice: after the faults, and after all
// nodes have restarted. Read workload.go first.
package consumergroups
