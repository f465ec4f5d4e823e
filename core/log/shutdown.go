package log

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/core/order"
	"odradek/core/task"
)

// Left is the information about a log that a shutdown saves outside the log's directory.
type Left struct {
	topic     string
	partition kafka.TopicPartition
	// recoveryPoint, logStartOffset and firstDirty are the entries of Kafka's checkpoints. NoOffset
	// means no entry.
	recoveryPoint  kafka.Offset
	logStartOffset kafka.Offset
	firstDirty     kafka.Offset
	// state is the log's last State, or nil if it has none.
	state *logstate.State
	// unclean is set if the log needs a full recovery, as after a crash of Kafka.
	unclean bool
}

// Left returns the shutdown information of a closed log. ok is false if the log failed while it was
// open, or if a full disk has left its files incomplete. The journal must then be kept.
func (l *Log) Left() (left Left, ok bool) {
	if l.foundOffline != nil {
		return *l.foundOffline, true
	}
	ok = l.lastState != nil && l.hasDerivedFiles()
	return Left{topic: l.topic, partition: l.partition, recoveryPoint: l.logEndOffset,
		logStartOffset: l.LocalStartOffset(), firstDirty: l.compaction.firstDirty,
		state: l.lastState}, ok
}

// hasDerivedFiles reports whether the leader epochs, producer snapshots and transaction indexes are
// written. Apache Kafka trusts them after a clean shutdown, and would serve aborted records.
func (l *Log) hasDerivedFiles() bool {
	if l.chain.Status == segment.DirAbsent {
		return true
	}
	return !l.epochs.Dirty && len(l.snapshots) == 0 && len(l.recentlyAborted) == 0
}

// Left returns the shutdown information when the node stops during startup. closed has that of the
// logs that it has opened, released and closed. The result includes the entries of Kafka's
// checkpoints for which no log was found, because the node may not know yet which partitions are
// missing.
func (r *Recovered) Left(closed []Left) []Left {
	all := append(r.LeftMissing(closed), closed...)
	for _, l := range r.Logs {
		if !l.Released() {
			all = append(all, l.left())
		}
	}
	type name struct {
		topic     string
		partition kafka.Partition
	}
	present := map[name]bool{}
	for i := range all {
		present[name{all[i].topic, all[i].partition.Partition}] = true
	}
	for _, line := range r.kafka.recovery {
		if !present[name{line.Topic, line.Partition}] {
			all = append(all, r.kafka.left(line.Topic, kafka.TopicPartition{Partition: line.Partition}))
		}
	}
	if r.FromKafka {
		for i := range all {
			// Save no State: the next startup would take one as proof that this node has served the log.
			all[i].state = nil
		}
	}
	return all
}

// LeftMissing returns the shutdown information of the missing logs, so that they are still missing
// at the next startup. It omits those in opened, which were recreated.
func (r *Recovered) LeftMissing(opened []Left) []Left {
	recreated := map[kafka.TopicPartition]bool{}
	for i := range opened {
		recreated[opened[i].partition] = true
	}
	var all []Left
	for _, l := range r.missing {
		if recreated[l.Partition] {
			continue
		}
		one := l.left()
		if l.known {
			one.recoveryPoint, one.logStartOffset, one.firstDirty = -1, -1, -1
		}
		all = append(all, one)
	}
	return all
}

func (r *RecoveredLog) left() Left {
	if r.Err != nil && !r.known {
		return r.checkpointed
	}
	s := *r.state
	s.SyncedSequence, s.Truncated = 0, false
	return Left{topic: r.Topic, partition: r.Partition, recoveryPoint: s.End.Offset,
		logStartOffset: s.LocalStartOffset(), firstDirty: s.FirstDirty, state: &s}
}

// PutAway completes a clean shutdown of a log directory. Afterwards Apache Kafka can start on it,
// and this node can restart without reading the logs. Call it after all logs and journals are
// closed. brokerEpoch must be that of the broker's registration, or Kafka's controller treats the
// shutdown as unclean and the replicas as incomplete. If an offline log was not shut down cleanly
// by Kafka, PutAway omits the clean shutdown marker, so that the next startup of Kafka or Odradek
// scans all logs.
//
// The journals are removed last, which makes a crash in between safe: while they exist, Kafka
// rejects the directory, and recovery needs neither the checkpoints nor the marker.
func PutAway(t *task.Task, disk env.Disk, run journal.Run, brokerEpoch kafka.BrokerEpoch,
	logs []Left) error {
	mark, err := journal.WriteStates(t, disk, run, lastStates(logs))
	var sums textfile.CheckpointSums
	if err == nil {
		sums, err = writeCheckpoints(t, disk, logs)
	}
	if err == nil && !slices.ContainsFunc(logs, func(l Left) bool { return l.unclean }) {
		err = textfile.WriteCleanShutdown(t, disk, brokerEpoch, mark, sums)
	}
	if err == nil {
		err = journal.NeedNoMore(t, disk)
	}
	if err != nil {
		return fmt.Errorf("finalize the log directory for shutdown: %w", err)
	}
	return nil
}

func lastStates(logs []Left) iter.Seq[journal.Entry] {
	return func(yield func(journal.Entry) bool) {
		var encoder stateEncoder
		for _, l := range logs {
			if l.state != nil && !yield(encoder.entry(l.partition, l.state)) {
				return
			}
		}
	}
}

// writeCheckpoints writes Kafka's three offset checkpoints, and returns their checksums.
func writeCheckpoints(
	t *task.Task, disk env.Disk, logs []Left,
) (sums textfile.CheckpointSums, _ error) {
	logs = slices.Clone(logs)
	order.Sort(logs, func(a, b Left) int {
		if a.topic != b.topic {
			return strings.Compare(a.topic, b.topic)
		}
		return int(a.partition.Partition) - int(b.partition.Partition)
	})
	var recovery, start, cleaned []textfile.PartitionOffset
	for _, l := range logs {
		line := func(offset kafka.Offset) textfile.PartitionOffset {
			return textfile.PartitionOffset{Topic: l.topic, Partition: l.partition.Partition,
				Offset: offset}
		}
		if l.recoveryPoint >= 0 {
			recovery = append(recovery, line(l.recoveryPoint))
		}
		if l.logStartOffset > 0 {
			start = append(start, line(l.logStartOffset))
		}
		if l.firstDirty >= 0 {
			cleaned = append(cleaned, line(l.firstDirty))
		}
	}
	for i, offsets := range [][]textfile.PartitionOffset{recovery, start, cleaned} {
		text := textfile.EncodeOffsets(offsets)
		if err := fileio.Replace(t, disk, textfile.CheckpointNames()[i], text); err != nil {
			return sums, err
		}
		sums[i] = textsum.Sum(text)
	}
	return sums, disk.SyncDir(t, "")
}
