package storage

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// choose returns the online directory for a new log: the one that an operator or the metadata
// names, unless it is full, stalled or cordoned, and otherwise one chosen by free space. A cordoned
// directory is chosen only if no other can create a log, since the replica has to go somewhere.
// Kafka counts partitions instead, but disks and partitions differ in size.
func (s *Store) choose(topic string, id kafka.TopicPartition, assigned record.UUID) *Dir {
	if len(s.Dirs) == 1 {
		return s.Dirs[0]
	}
	hasUncordoned := slices.ContainsFunc(s.Dirs,
		func(d *Dir) bool { return !d.IsCordoned() && d.failed == nil && d.acceptsLogs() })
	avoids := func(d *Dir) bool { return d == nil || hasUncordoned && d.IsCordoned() }
	if s.Prefer != nil {
		if d := s.Prefer(topic, id.Partition); !avoids(d) && d.isPreferred() {
			return d
		}
	}
	if d := s.DirByID(assigned); !avoids(d) && d.isPreferred() {
		return d
	}
	weights := make([]uint64, len(s.Dirs))
	for i, d := range s.Dirs {
		if avoids(d) {
			continue
		}
		if d.failed == nil && (d.acceptsLogs() || !s.AcceptsLogs()) {
			weights[i] = 1 // a minimal weight, which matters only if all directories are impaired
		}
		if d.isPreferred() {
			free, _ := d.Disk.Space()
			weights[i] += uint64(min(max(free, 0), freeBytesMax))
		}
	}
	return s.Dirs[spread(id, weights)]
}

func (d *Dir) isPreferred() bool { return d.isHealthy() && d.acceptsLogs() }

// IsCordoned reports whether the directory is in cordoned.log.dirs.
func (d *Dir) IsCordoned() bool {
	cordons := d.store.Node.Cordons
	return d.Index < len(cordons) && cordons[d.Index]
}

// freeBytesMax keeps the sum of the weights in range on file systems that report unlimited space.
const freeBytesMax = 1 << 52

// spread maps a partition to an index of weights, with a probability proportional to the weight.
// Multiples of the golden ratio cover an interval evenly, so even a few partitions of a topic land
// on different disks. Free space alone would not separate them: new partitions use no space yet,
// and their shards do not coordinate.
func spread(id kafka.TopicPartition, weights []uint64) (index int) {
	const golden = 0x9e3779b97f4a7c15
	var total uint64
	for _, w := range weights {
		total += w
	}
	point, _ := bits.Mul64((binary.BigEndian.Uint64(id.Topic[:])+uint64(id.Partition))*golden, total)
	for ; point >= weights[index]; index++ {
		point -= weights[index]
	}
	return index
}
