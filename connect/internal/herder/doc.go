// Package herder decides which worker runs which task. It is deterministic over package gateway,
// and workers communicate only through Kafka.
//
// The config topic has one record per connector, with its settings, target state and the owner of
// each task. Every record is complete, so compaction loses nothing. All workers write it with one
// transactional ID, which makes each write a compare-and-set (transaction.go). The group only
// detects failures and elects the leader, which fences earlier tasks and records the owners.
//
// Each assignment of a task has a unique epoch, which is part of its key in the status topic. A
// former owner therefore cannot overwrite the status of the current one.
//
// A connector's record also has its halts (halt.go) and the ID of its offset topic. The statuses of
// active topics have their IDs (identity.go). A herder waits during a restore and then ends, and
// in a rehearsal it holds the restored connectors (restore.go).
//
// Store serves an operator's requests, and Herder runs a worker's tasks. Each needs its own
// gateway. Neither resolves config providers or calls a connector. Read records.go first.
package herder
