// Package replica is a broker's replica of one partition: its log, the role that the broker has
// for the partition, how far what was written may be shown and acknowledged, and who waits for
// that.
//
//	metadata log -> SetLeader -> role: leader, follower or offline, at a leader epoch
//	Append -> log -> flushed -> highWatermark -> acknowledgements, fetches
//	DeleteRecords -> logStartOffset -> flushed -> lowWatermark -> whoever asked for it
//
// What waits for a leader ends with its role: everybody is told, and nobody hears of an
// acknowledgement afterwards. A follower's log is a copy of the leader's. A leader moves the
// highWatermark to what every replica in sync or eligible has on disk, and a follower hears of it
// with what it fetches: up to there, it serves consumers, too.
//
// Package replica never talks to the network.
//
// Invariants (also on the fields they bind): logStartOffset <= highWatermark <= logEndOffset; the
// highWatermark only moves up, but for an unclean election; an acknowledgement is given for offsets
// below the highWatermark only, and by a leader only. Read role.go first, then replica.go.
package replica
