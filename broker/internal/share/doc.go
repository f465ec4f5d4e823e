// Package share delivers records to share groups: it serves ShareFetch and ShareAcknowledge
// (KIP-932). Read 78_share_fetch.go first; docs/guides/queues.md describes the feature.
//
// A share session lives on the shard of its connection, and is registered on shard 0. A share
// partition lives on the shard of its log, from the first fetch until it is idle or the leader role
// ends. Package sharepartition has the state machine of a share partition, and this package
// performs the I/O for it.
//
// An acknowledgement is confirmed only after the share coordinator has stored it. Records are
// never decoded: batch headers select a file range, which is sent without copying.
package share
