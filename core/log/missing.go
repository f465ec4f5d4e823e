package log

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log/internal/textfile"
)

// MissingError explains why a partition without a log must not get an empty one: it has, or may
// have, records elsewhere. It matches ErrCorrupt, and affects only that partition.
type MissingError struct{ reason string }

// Missing returns a MissingError with a formatted reason.
func Missing(format string, args ...any) error {
	return &MissingError{fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *MissingError) Error() string { return e.reason }

// Is reports whether target is ErrCorrupt.
func (e *MissingError) Is(target error) bool { return target == ErrCorrupt }

// WhyMissing returns the error of a partition listed in r.Missing, and nil for any other partition.
func (r *Recovered) WhyMissing(partition kafka.TopicPartition) error {
	if at, found := r.findMissing(partition); found {
		return r.missing[at].Err
	}
	return nil
}

// findMissing searches r.missing, which is ordered by partition.
func (r *Recovered) findMissing(partition kafka.TopicPartition) (at int, found bool) {
	return slices.BinarySearchFunc(r.missing, partition,
		func(l *RecoveredLog, p kafka.TopicPartition) int { return l.Partition.Compare(p) })
}

// Miss adds a partition to r.Missing, with a formatted reason. Call it before any log is opened.
func (r *Recovered) Miss(topic string, partition kafka.TopicPartition, format string, args ...any) {
	l := newRecoveredLog(partition)
	l.Topic = topic
	l.Err = Missing(format, args...)
	l.checkpointed = r.kafka.left(topic, partition)
	at, _ := r.findMissing(partition)
	r.missing = slices.Insert(r.missing, at, l)
	r.Missing = append(r.Missing, partition)
}

// DropLogs drops from r.Logs the logs for which keep returns false: those that the caller removed
// or set aside instead of opening. If such a partition is assigned to this node again, it starts
// empty.
func (r *Recovered) DropLogs(keep func(partition kafka.TopicPartition) bool) {
	r.Logs = slices.DeleteFunc(r.Logs, func(l *RecoveredLog) bool { return !keep(l.Partition) })
}

// DropMissing drops the missing logs of partitions that no longer exist.
func (r *Recovered) DropMissing(exists func(partition kafka.TopicPartition) bool) {
	r.droppedTails = slices.DeleteFunc(slices.Clone(r.tailFiles), exists)
	r.Missing = slices.DeleteFunc(r.Missing,
		func(p kafka.TopicPartition) bool { return !exists(p) })
	r.missing = slices.DeleteFunc(r.missing,
		func(l *RecoveredLog) bool { return !exists(l.Partition) })
}

// RecoveryPoint returns the offset up to which a partition was durable at the last clean shutdown
// of Apache Kafka or this node, or NoOffset if the checkpoint has no entry for it. The saved State
// of the metadata log takes precedence, because a controller's checkpoint has no checksum.
func (r *Recovered) RecoveryPoint(topic string, partition kafka.Partition) kafka.Offset {
	if topic == kafka.MetadataTopic && r.metadataEnd > 0 {
		return r.metadataEnd
	}
	return textfile.OffsetOf(r.kafka.recovery, topic, partition)
}

// DropNamesake drops the recovery point of a partition whose log has not been created yet. Such
// an entry can only belong to a deleted partition of the same name.
func (r *Recovered) DropNamesake(topic string, partition kafka.Partition) {
	if at, found := textfile.FindEntry(r.kafka.recovery, topic, partition); found {
		r.kafka.recovery = slices.Delete(r.kafka.recovery, at, at+1)
	}
}

// checkpoints are Kafka's checkpoints of the log directory. They apply to logs without a State.
type checkpoints struct{ recovery, starts, cleaned []textfile.PartitionOffset }

// left returns a partition's offsets from the checkpoints.
func (c *checkpoints) left(topic string, partition kafka.TopicPartition) Left {
	of := func(lines []textfile.PartitionOffset) kafka.Offset {
		return textfile.OffsetOf(lines, topic, partition.Partition)
	}
	return Left{topic: topic, partition: partition, recoveryPoint: of(c.recovery),
		logStartOffset: of(c.starts), firstDirty: of(c.cleaned)}
}
