// Package replica implements a broker's replica of one partition: its log, its role (leader or
// follower), the ISR, the high watermark, and the requests waiting for it to advance.
//
//	metadata log -> SetLeader -> role: leader, follower or offline, at a leader epoch
//	Append -> log -> flushed -> highWatermark -> acknowledgements, fetches
//	DeleteRecords -> logStartOffset -> flushed -> lowWatermark -> DeleteRecords response
//
// The leader advances the high watermark to the offset that every replica in the ISR and the
// ELR (eligible leader replicas) has flushed. A follower replicates the leader's log, learns
// the high watermark from Fetch responses, and can serve consumers up to it. When a replica
// loses leadership, all waiting requests are woken, and none is acknowledged afterwards.
//
// The package performs no network I/O.
//
// # Folders
//
//	partitions   hosts the replicas of a shard, and gives them their roles
//	replication  followers fetch from their leader and truncate; leaders maintain the ISR
//	storage      log directories: placement, recovery and disk failures
//	salvage      recovers batches that an open log cannot return
//	tiering      copies old records to a bucket, and reads them from there
//	shardtest    a shard for the unit tests of these components
//
// # Invariants
//
//   - logStartOffset <= highWatermark <= logEndOffset.
//   - The high watermark never decreases, except after an unclean leader election.
//   - Only a leader acknowledges writes, and only offsets below the high watermark.
//
// Read role.go first, then replica.go.
package replica
