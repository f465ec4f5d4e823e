package log

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
	"odradek/core/order"
	"odradek/core/task"
	"odradek/internal/base/textsum"
)

// Left is what a node that is stopped leaves of a log beside its files.
type Left struct {
	topic     string
	partition kafka.TopicPartition
	// recoveryPoint, logStartOffset and firstDirty are what Kafka's checkpoints say, each
	// NoOffset if they say nothing.
	recoveryPoint  kafka.Offset
	logStartOffset kafka.Offset
	firstDirty     kafka.Offset
	// state is the log's last State; nil for a log of which only its files are known.
	state []byte
	// unsure is set when Kafka had not left the log in order, and nobody has mended it since.
	unsure bool
	// absent is set for a deferred log without a directory.
	absent bool
}

// Left is what the log leaves, once it was closed. ok is false when the journal has to
// stay for it: it has failed while it was open.
func (l *Log) Left() (left Left, ok bool) {
	if l.foundOffline != nil {
		return *l.foundOffline, true
	}
	return Left{topic: l.topic, partition: l.partition, recoveryPoint: l.logEndOffset,
		logStartOffset: l.logStartOffset, firstDirty: l.compaction.firstDirty,
		state: l.lastState, absent: l.chain.Status == segment.DirAbsent}, l.lastState != nil
}

// Left is what there is to leave of the recovered logs while none was opened. Nobody may have found
// out yet which ones are missing: what Kafka's checkpoints say of others than those that are there
// is left as it was.
func (r *Recovered) Left() []Left { return r.LeftWith(nil) }

// LeftWith is like Left for a startup that has opened, released and closed some of the logs.
func (r *Recovered) LeftWith(closed []Left) []Left {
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
	there := map[name]bool{}
	for i := range all {
		there[name{all[i].topic, all[i].partition.Partition}] = true
	}
	for _, line := range r.kafka.recovery {
		if !there[name{line.Topic, line.Partition}] {
			all = append(all, r.kafka.left(line.Topic, kafka.TopicPartition{Partition: line.Partition}))
		}
	}
	if r.FromKafka {
		for i := range all {
			all[i].state = nil // or the next start would take them for logs that this node has served
		}
	}
	return all
}

// LeftMissing is what there is to leave of the logs that are missing: they are still missed
// at the next start, but for those that were made anew and are among the opened.
func (r *Recovered) LeftMissing(opened []Left) []Left {
	again := map[kafka.TopicPartition]bool{}
	for i := range opened {
		again[opened[i].partition] = true
	}
	var all []Left
	for _, l := range r.missing {
		if again[l.Partition] {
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
		return r.kafkaLeft
	}
	s := *r.state
	s.SyncedSequence, s.Truncated = 0, false
	return Left{topic: r.Topic, partition: r.Partition, recoveryPoint: s.End.Offset,
		logStartOffset: s.LogStartOffset, firstDirty: s.FirstDirty, state: s.Encode(nil),
		absent: r.absent}
}

// PutAway leaves a log directory so that Apache Kafka can start on it as it is, and this
// node again without reading the logs. It is called last, once every log and journal was
// closed. brokerEpoch is that of the broker's registration: with another one, Kafka's
// controller takes the stop for a crash and the broker's replicas for incomplete. Where a log
// is offline that Kafka had not left in order, the next start, Kafka's or ours, reads all logs.
//
// The order is what a crash in between needs: while the journals are there, they count
// and Kafka refuses the directory.
func PutAway(t *task.Task, disk env.Disk, run journal.Run, brokerEpoch kafka.BrokerEpoch,
	logs []Left) error {
	mark, err := journal.WriteStates(t, disk, run, lastStates(logs))
	var sums textfile.CheckpointSums
	if err == nil {
		sums, err = writeCheckpoints(t, disk, logs)
	}
	if err == nil && !slices.ContainsFunc(logs, func(l Left) bool { return l.unsure }) {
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
		for _, l := range logs {
			e := journal.Entry{Kind: journal.State, Log: l.partition, Data: l.state}
			if l.absent {
				// Older versions skip this kind and, like Kafka, create the empty log themselves.
				e.Kind = journal.Nothing
			}
			if l.state != nil && !yield(e) {
				return
			}
		}
	}
}

// writeCheckpoints writes the files by which Kafka knows how far each log goes.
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
	var recovery, start, cleaned []PartitionOffset
	for _, l := range logs {
		line := func(offset kafka.Offset) PartitionOffset {
			return PartitionOffset{Topic: l.topic, Partition: l.partition.Partition, Offset: offset}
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
	for i, offsets := range [][]PartitionOffset{recovery, start, cleaned} {
		text := textfile.EncodeOffsets(offsets)
		if err := fileio.Replace(t, disk, textfile.CheckpointNames()[i], text); err != nil {
			return sums, err
		}
		sums[i] = textsum.Sum(text)
	}
	return sums, disk.SyncDir(t, "")
}
