package log

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
)

// A directory that has only the metadata log gets no clean shutdown marker, so every startup scans
// that log. A voter must notice if it has lost records, and Kafka keeps no checkpoint of this log.
// The scan is therefore checked against the last State, because Kafka can only have appended to the
// log since.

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

// checkScannedMetadata fails if a scanned metadata log is shorter than it was. An unchanged one
// gets its former leader epochs, because the batch CRC does not cover them.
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
