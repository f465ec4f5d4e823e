package storage

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// Crash recovery reads more files than a clean startup: the journals, the logs that they cover and
// the log states file. So CorruptFiles applies half of its corruptions after killing the broker,
// and then chooses every kind of file with equal probability. The broker must start or report why
// it cannot, and must never lose records silently.

// anyFileFault chooses a corruption of a file of any kind.
func anyFileFault(files map[string][]byte, draw *chance.Stream) fileFault {
	kinds := map[string][]string{}
	for name := range files {
		kinds[shape.FileKindOf(name)] = append(kinds[shape.FileKindOf(name)], name)
	}
	names := kinds[oneOf(draw, slices.Sorted(maps.Keys(kinds)))]
	slices.Sort(names)
	name := names[draw.Below(uint64(len(names)))]
	how, change := drawCorruption(draw, files[name])
	return fileFault{description: how + " " + name, do: func(n *harness.Node) {
		if change == nil {
			n.Disk().RemoveAll(name)
			return
		}
		n.Disk().Put(name, change)
	}}
}

// drawCorruption returns a description of a corruption and the new contents, or nil for a deletion.
func drawCorruption(draw *chance.Stream, whole []byte) (how string, corrupt []byte) {
	corrupt = bytes.Clone(whole)
	if len(whole) == 0 {
		return "garbage in the empty", []byte{1}
	}
	at := int(draw.Below(uint64(len(whole))))
	if draw.OneIn(3) {
		at = int(draw.Below(uint64(min(len(whole), 64)))) // the file header
	}
	switch draw.Below(8) {
	case 0:
		return "without", nil
	case 1:
		return "nothing in", []byte{}
	case 2:
		return fmt.Sprintf("the first %d bytes of", at), corrupt[:at]
	case 3:
		return "bytes appended to", append(corrupt, bytes.Repeat([]byte{0xff}, 1+at%100)...)
	case 4:
		clear(corrupt[at:min(at+512, len(corrupt))])
		return fmt.Sprintf("nothing from byte %d of", at), corrupt
	}
	corrupt[at] ^= 1 << draw.Below(8)
	return fmt.Sprintf("modified byte %d of", at), corrupt
}

// durableEndOffsets returns the offsets below which no record may be lost silently. Corruption of
// unsynced data is indistinguishable from a torn write.
func durableEndOffsets(r *harness.Run) map[kafka.TopicPartition]kafka.Offset {
	all := map[kafka.TopicPartition]kafka.Offset{}
	for id, one := range r.Replicas(true) {
		all[id] = one.HighWatermark()
		if r.Shape.BackgroundFlush {
			all[id] = min(all[id], one.Log.SyncedEndOffset())
		}
	}
	return all
}

// findSilentLoss describes an online partition that has silently lost records, or returns "". A
// fetch of the last record must return it or an error.
func findSilentLoss(r *harness.Run, before map[kafka.TopicPartition]kafka.Offset) (problem string) {
	ids := make([]kafka.TopicPartition, 0, len(before))
	for id, one := range r.Replicas(true) {
		if one.Log.Failed() != nil {
			continue // the partition is offline, so the loss is not silent
		}
		if end := one.HighWatermark(); end < before[id] {
			return fmt.Sprintf("the end offset of partition %d of %v fell from %d to %d", id.Partition,
				id.Topic, before[id], end)
		}
		if before[id] > one.Log.LogStartOffset() {
			ids = append(ids, id)
		}
	}
	done := len(ids) == 0
	if done {
		return ""
	}
	var reader *harness.Actor
	reader = r.AddAuxiliary("last-records", func(t *task.Task) {
		for _, id := range ids {
			began := t.Now()
			for problem = lastRecord(reader, t, id, before[id]-1); problem != "" && r.Bucket != nil &&
				t.Now().Since(began) < clients.DownloadMax; t.Sleep(harness.PollInterval) {
				problem = lastRecord(reader, t, id, before[id]-1)
			}
			if problem != "" {
				break
			}
		}
		reader.Client.Close()
		done = true
	})
	r.Await("the last records are read", harness.StepTimeout, func() bool { return done })
	return problem
}

// lastRecord fetches a partition's last record and describes any problem.
func lastRecord(a *harness.Actor, t *task.Task, id kafka.TopicPartition, at kafka.Offset) string {
	request := clients.NewFetch(&clients.Cursor{Topic: &harness.Topic{ID: id.Topic},
		Partition: int32(id.Partition), Offset: at})
	request.Topics[0].Partitions[0].PartitionMaxBytes = 1
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok || reply.ErrorCode != 0 || len(reply.Topics) != 1 {
		return ""
	}
	if got := &reply.Topics[0].Partitions[0]; got.ErrorCode == 0 && len(got.RecordBatches) == 0 {
		return fmt.Sprintf("no record at the last offset %d of partition %d of %v", at,
			id.Partition, id.Topic)
	}
	return ""
}
