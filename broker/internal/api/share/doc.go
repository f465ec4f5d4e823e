// Package share delivers records to share groups: it serves ShareFetch and ShareAcknowledge
// (KIP-932). Read 78_share_fetch.go first; docs/guides/queues.md describes the feature.
//
// A share session lives on the shard of its connection, and is registered on shard 0. A share
// partition lives on the shard of its log, from the first fetch until it is idle or the leader role
// ends. Package sharepartition has the state machine of a share partition, and this package
// performs the I/O for it.
//
// An acknowledgement is confirmed only after the share coordinator has stored it. In a cluster, a
// fetch waits for one state write, which may be empty, to prove that the broker still leads. A
// fetch never decodes records: batch headers select a file range, which is sent without copying.
//
// A record that a consumer rejects, or that reaches the delivery limit, goes to its group's
// dead-letter topic, if there is one. dead_letters.go selects these records, and dead_letter_*.go
// write them.
package share
