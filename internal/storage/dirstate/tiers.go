package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/protocol/wiretag"
)

// Tiers holds the sizes of a tiered partition in bytes. Its leader adds them to the partition's
// entry in a DescribeLogDirs response, whose own size is that of the local log.
type Tiers struct {
	// Remote is the size in the object store. Total counts a record that is both local and remote
	// once. Both are -1 until the leader has read the partition's manifest.
	Remote, Total int64
	// Copied is how much of the local log a new replica fetches.
	Copied int64
}

// Write adds the sizes to the tagged fields of a partition.
func (s Tiers) Write(tags *kmsg.Tags) {
	var field []byte
	for _, size := range []int64{s.Remote, s.Total, s.Copied} {
		field = binary.AppendVarint(field, size)
	}
	tags.Set(wiretag.Tiers, field)
}

// ReadTiers returns the sizes in the tagged fields of a partition, or nil if they are absent or
// malformed.
func ReadTiers(tags *kmsg.Tags) (s *Tiers) {
	tags.Each(func(number uint32, field []byte) {
		if number != wiretag.Tiers {
			return
		}
		var read Tiers
		for _, size := range []*int64{&read.Remote, &read.Total, &read.Copied} {
			value, n := binary.Varint(field)
			if n <= 0 {
				return
			}
			*size, field = value, field[n:]
		}
		s = &read
	})
	return s
}
