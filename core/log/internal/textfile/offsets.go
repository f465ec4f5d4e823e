package textfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/task"
)

// PartitionOffset is an entry of a checkpoint file of the log directory.
type PartitionOffset struct {
	Topic     string
	Partition kafka.Partition
	Offset    kafka.Offset
}

// ComparePartitions orders entries by topic and partition.
func ComparePartitions(o, other PartitionOffset) int {
	return cmp.Or(strings.Compare(o.Topic, other.Topic), cmp.Compare(o.Partition, other.Partition))
}

// ReadOffsets returns the entries of a checkpoint of the log directory, sorted by partition. A
// missing file has none.
func ReadOffsets(t *task.Task, disk env.Disk, name string) ([]PartitionOffset, error) {
	text, err := Read(t, disk, name)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	lines, err := CheckpointLines(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	var offsets []PartitionOffset
	for _, line := range lines {
		fields := strings.Split(line, " ")
		if len(fields) != 3 {
			return nil, fmt.Errorf("%s: %w: %q", name, ErrTextFile, line)
		}
		partition, err1 := strconv.ParseInt(fields[1], 10, 32)
		offset, err2 := strconv.ParseInt(fields[2], 10, 64)
		if err := errors.Join(err1, err2); err != nil {
			return nil, fmt.Errorf("%s: %w: %w", name, ErrTextFile, err)
		}
		offsets = append(offsets,
			PartitionOffset{fields[0], kafka.Partition(partition), kafka.Offset(offset)})
	}
	order.SortStable(offsets, ComparePartitions)
	return offsets, nil
}

// EncodeOffsets returns the text of a checkpoint of the log directory.
func EncodeOffsets(offsets []PartitionOffset) []byte {
	text := CheckpointHeader(len(offsets))
	for _, o := range offsets {
		text = fmt.Appendf(text, "%s %d %d\n", o.Topic, o.Partition, o.Offset)
	}
	return text
}

// OffsetOf returns a partition's offset in sorted entries, or NoOffset.
func OffsetOf(lines []PartitionOffset, topic string, partition kafka.Partition) kafka.Offset {
	at, found := FindEntry(lines, topic, partition)
	if !found {
		return kafka.NoOffset
	}
	return lines[at].Offset
}

// FindEntry returns the index of a partition's first entry in sorted entries, and whether there is
// one.
func FindEntry(lines []PartitionOffset, topic string, partition kafka.Partition) (int, bool) {
	return slices.BinarySearchFunc(lines, PartitionOffset{Topic: topic, Partition: partition},
		ComparePartitions)
}
