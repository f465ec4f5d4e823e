package log

import "odradek/core/kafka"

// BeginEpoch records that a new leader's epoch starts at the log end offset. The leader calls it
// before its first append, so that OffsetForLeaderEpoch immediately returns the end of older
// epochs. It ignores an epoch that is not above the latest, and does not block. A crash before the
// first batch may lose the entry, which is safe because the next leader has a higher epoch.
//
// Source: KIP-101; Kafka's Partition.makeLeader, KAFKA-7415.
func (l *Log) BeginEpoch(epoch kafka.LeaderEpoch) {
	if l.failed != nil || epoch <= l.epochs.Latest() {
		return
	}
	l.epochs.Begin(epoch, l.logEndOffset)
}
