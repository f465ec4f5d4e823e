package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/protocol/wiretag"
)

// WriteReserved adds to a directory the part of its total bytes that is neither used nor usable,
// such as the blocks that ext4 keeps for root. Like df, a percentage of usage should leave it out.
func WriteReserved(dir *kmsg.DescribeLogDirsResponseDir, bytes int64) {
	if bytes > 0 {
		dir.UnknownTags.Set(wiretag.Reserved, binary.AppendVarint(nil, bytes))
	}
}

// ReadReserved returns the argument of WriteReserved, or 0.
func ReadReserved(dir *kmsg.DescribeLogDirsResponseDir) int64 {
	field, _ := wiretag.Read(&dir.UnknownTags, wiretag.Reserved)
	bytes, _ := binary.Varint(field) // 0 if it is absent or malformed
	return max(min(bytes, dir.TotalBytes-dir.UsableBytes), 0)
}
