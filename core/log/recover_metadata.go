package log

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
)

// A directory that has only the metadata log gets no clean shutdown marker, so every startup scans
// that log. A voter must notice if it has lost records, but Kafka's recovery point checkpoint does
// not cover this log. Recovery therefore checks the scan against the last saved State. The check is
// valid even if Apache Kafka has used the directory since, because Kafka can only have appended to
// the log.

// formerMetadata returns the last run's State of a metadata log, or nil.
func (r *recovery) formerMetadata(partition kafka.TopicPartition) *logstate.State {
	if partition.Topic != kafka.MetadataTopicID() {
		return nil
	}
	return r.stale[partition]
}

// hadOnlyMetadata reports whether the last run saved the State of the metadata log and of no other.
func (r *recovery) hadOnlyMetadata() bool {
	return len(r.stale) == 1 && r.stale[kafka.TopicPartition{Topic: kafka.MetadataTopicID()}] != nil
}

// checkScannedMetadata fails if a scanned metadata log ends before its last saved end offset. If
// the log ends exactly there, it takes the leader epochs from the saved State instead of from the
// batches, whose CRC does not cover the epoch.
func (r *recovery) checkScannedMetadata(l *RecoveredLog) error {
	end, had := l.chain.End(), l.checkpointed.recoveryPoint
	if l.Partition.Topic == kafka.MetadataTopicID() && end < had {
		return fmt.Errorf("%w: %s ends at offset %d, but had records up to offset %d", ErrCorrupt,
			l.Dir, end, had)
	}
	if former := r.formerMetadata(l.Partition); former != nil && end == had {
		l.live.Epochs, l.hasEpochs = former.Epochs, false
	}
	return nil
}
