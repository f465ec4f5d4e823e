package log

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// MissingError says why a partition that has no log must not be given an empty one: it has,
// or may have, records elsewhere. It is an ErrCorrupt, of this partition alone.
type MissingError struct{ why string }

// Missing returns a MissingError with a formatted reason.
func Missing(format string, args ...any) error {
	return &MissingError{fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *MissingError) Error() string { return e.why }

// Is makes it an ErrCorrupt.
func (e *MissingError) Is(target error) bool { return target == ErrCorrupt }

// WhyMissing is why a partition is among the missing, nil if it is not.
func (r *Recovered) WhyMissing(partition kafka.TopicPartition) error {
	for _, l := range r.missing {
		if l.Partition == partition {
			return l.Err
		}
	}
	return nil
}

// Miss adds a partition to the missing ones, before any log is opened.
func (r *Recovered) Miss(topic string, partition kafka.TopicPartition, format string, args ...any) {
	l := &RecoveredLog{Topic: topic, Partition: partition, state: new(logstate.State),
		Err: Missing(format, args...)}
	l.kafkaLeft = r.kafka.left(topic, partition)
	r.missing = append(r.missing, l)
	r.Missing = append(r.Missing, partition)
}

// ForgetLogs forgets the logs that were removed or set aside instead of being opened. If this node
// gets such a partition again, it begins anew.
func (r *Recovered) ForgetLogs(stays func(partition kafka.TopicPartition) bool) {
	r.Logs = slices.DeleteFunc(r.Logs, func(l *RecoveredLog) bool { return !stays(l.Partition) })
}

// ForgetMissing forgets the missing logs that nobody knows any more: there is nothing to
// be missed of a topic that does not exist.
func (r *Recovered) ForgetMissing(exists func(partition kafka.TopicPartition) bool) {
	r.Missing = slices.DeleteFunc(r.Missing,
		func(p kafka.TopicPartition) bool { return !exists(p) })
	r.missing = slices.DeleteFunc(r.missing,
		func(l *RecoveredLog) bool { return !exists(l.Partition) })
}

// RecoveryPoint is up to where a partition's records were durable when the directory was left in
// order last, by Apache Kafka or this node; NoOffset if the checkpoint does not say.
func (r *Recovered) RecoveryPoint(topic string, partition kafka.Partition) kafka.Offset {
	return textfile.OffsetOf(r.kafka.recovery, topic, partition)
}

// ForgetNamesake forgets the recovery point of a partition that is yet to be made: it is that of a
// deleted one with its name. It reports whether there was any.
func (r *Recovered) ForgetNamesake(topic string, partition kafka.Partition) bool {
	at, found := textfile.FindEntry(r.kafka.recovery, topic, partition)
	if found {
		r.kafka.recovery = slices.Delete(r.kafka.recovery, at, at+1)
	}
	return found
}

// RewriteRecoveryPoints writes the recovery points without those that were forgotten: later,
// nothing tells that a partition was never made. A node starts even if its disk is too full for it.
func (r *Recovered) RewriteRecoveryPoints(t *task.Task, disk env.Disk) error {
	err := textfile.WriteOffsets(t, disk, filename.RecoveryPoints, r.kafka.recovery)
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if errors.Is(err, env.ErrNoSpace) {
		return nil
	}
	return err
}

// checkpoints are Kafka's own, of the whole directory: they count for logs that the journal knows
// nothing of.
type checkpoints struct{ recovery, starts, cleaned []PartitionOffset }

// left is what they say of a partition.
func (c *checkpoints) left(topic string, partition kafka.TopicPartition) Left {
	of := func(lines []PartitionOffset) kafka.Offset {
		return textfile.OffsetOf(lines, topic, partition.Partition)
	}
	return Left{topic: topic, partition: partition, recoveryPoint: of(c.recovery),
		logStartOffset: of(c.starts), firstDirty: of(c.cleaned)}
}

// PartitionOffset is an entry of a checkpoint file of the log directory.
type PartitionOffset = textfile.PartitionOffset
