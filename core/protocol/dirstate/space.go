package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// Space describes the bytes of a directory that are not usable, but hold no replica or other file.
type Space struct {
	// Reserved is what the file system withholds, such as the blocks that ext4 keeps for root. Like
	// df, a percentage of usage should leave it out.
	Reserved int64
	// Removing is the size of the deleted logs that await file.delete.delay.ms.
	Removing int64
}

// RequestSpace makes a request return the sizes. Other clients get Kafka's response.
func RequestSpace(q *kmsg.DescribeLogDirsRequest) { q.UnknownTags.Set(wiretag.Space, nil) }

// WantsSpace reports whether RequestSpace was called for a request.
func WantsSpace(q *kmsg.DescribeLogDirsRequest) bool {
	_, present := wiretag.Read(&q.UnknownTags, wiretag.Space)
	return present
}

// Write adds the sizes to a directory, unless they are zero.
func (s Space) Write(dir *kmsg.DescribeLogDirsResponseDir) {
	if s != (Space{}) {
		field := binary.AppendVarint(nil, s.Reserved)
		dir.UnknownTags.Set(wiretag.Space, binary.AppendVarint(field, s.Removing))
	}
}

// ReadSpace returns the sizes in a directory. Absent or malformed ones are zero.
func ReadSpace(dir *kmsg.DescribeLogDirsResponseDir) Space {
	field, _ := wiretag.Read(&dir.UnknownTags, wiretag.Space)
	reserved, length := binary.Varint(field)
	removing, _ := binary.Varint(field[max(length, 0):])
	unusable := dir.TotalBytes - dir.UsableBytes
	return Space{Reserved: max(min(reserved, unusable), 0), Removing: max(min(removing, unusable), 0)}
}
