package log

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/textfile"
	"odradek/internal/base/logholes"
)

// checkComplete fails if the other files show that a log without a State has lost records.
func (r *recovery) checkComplete(l *RecoveredLog, list files, scanned []logholes.Segment) error {
	if l.Partition.Topic == kafka.MetadataTopicID() {
		return nil // see checkScannedMetadata
	}
	lines := r.found.kafka.recovery
	at, _ := textfile.FindEntry(lines, l.Topic, l.Partition.Partition)
	if at+1 < len(lines) && textfile.ComparePartitions(lines[at], lines[at+1]) == 0 {
		return nil // one of the entries belongs to a deleted topic whose log was missing
	}
	evidence := logholes.Log{Segments: scanned, Clean: r.found.Clean, Marker: r.marker,
		RecoveryPoint: int64(l.checkpointed.recoveryPoint), Start: int64(l.checkpointed.logStartOffset)}
	for _, e := range list {
		evidence.Files = append(evidence.Files, e.Name)
	}
	evidence.Epochs = func() string {
		// An unreadable file is no evidence, and readEpochs reports the error.
		text, _ := textfile.Read(r.task, r.disk, l.Dir+"/"+filename.LeaderEpochs)
		return string(text)
	}
	if err := evidence.Check(); err != nil {
		return fmt.Errorf("%w: %s: %w; if no other replica has the records, restore the files or, to"+
			" accept the loss, stop the node and delete the partition's entry from %s",
			ErrCorrupt, l.Dir, err, filename.RecoveryPoints)
	}
	return nil
}
