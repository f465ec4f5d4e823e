package log

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/textfile"
)

// checkComplete fails if a log without a State has lost records. It compares the scanned segments
// with Kafka's checkpoints, the clean shutdown marker and the other files in the partition
// directory. If only the oldest segments are missing, it sets l.deletedEnd instead.
//
// A crash removes the clean shutdown from this evidence, even for a log that was already offline.
func (r *recovery) checkComplete(l *RecoveredLog, list files, scanned []ListedSegment) error {
	if l.Partition.Topic == kafka.MetadataTopicID() {
		return nil // see checkScannedMetadata
	}
	lines := r.found.kafka.recovery
	at, _ := textfile.FindEntry(lines, l.Topic, l.Partition.Partition)
	if at+1 < len(lines) && textfile.ComparePartitions(lines[at], lines[at+1]) == 0 {
		// The checkpoint has two entries for this topic name and partition, one of them for a deleted
		// topic. The recovery point is ambiguous, so skip the check.
		return nil
	}
	evidence := Listing{Segments: scanned, Clean: r.found.Clean, Marker: r.marker,
		RecoveryPoint: int64(l.checkpointed.recoveryPoint), Start: int64(l.checkpointed.logStartOffset)}
	for _, e := range list {
		evidence.Files = append(evidence.Files, e.Name)
	}
	evidence.Epochs = func() string {
		// Treat an unreadable file as empty here. readEpochs reports the error later.
		text, _ := textfile.Read(r.task, r.disk, l.Dir+"/"+filename.LeaderEpochs)
		return string(text)
	}
	if err := evidence.Check(); err != nil {
		return fmt.Errorf("%w: %s: %w; if no other replica has the records, restore the files or, to"+
			" accept the loss, stop the node and delete the partition's entry from %s",
			ErrCorrupt, l.Dir, err, filename.RecoveryPoints)
	}
	if evidence.CheckStart() != nil {
		l.deletedEnd = kafka.Offset(scanned[0].Base)
	}
	return nil
}
