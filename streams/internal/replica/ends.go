package replica

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"odradek/internal/gateway"
)

// A task commits its changelogs' end offsets with its input offsets. The high watermark is not a
// safe restore target, because a deposed leader can report a stale one. The offset metadata ends
// with endsSeparator and the base64 of one big-endian entry per store:
//
//	| CRC-32 of the topic name: 32 | CRC-32 of the topic ID: 32 | end offset: 64 |
const (
	endsSeparator = ";changelogs:"
	endBytes      = 16
)

// ErrChangelogLost means that committed offsets refer to state that no longer exists.
const ErrChangelogLost gateway.PermanentError = "delete the application's group and internal " +
	"topics to reprocess the input, or reset the group's offsets to continue without that state"

// EncodeEnds encodes the stores' changelog end offsets as a suffix for the task's offset metadata.
// The argument ends is the result of Producer.Flush.
func EncodeEnds(stores []*Store, ends []gateway.Offset) string {
	var data []byte
	for _, s := range stores {
		l := s.logs[0]
		if end := l.end(ends); end > 0 {
			data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE([]byte(l.Topic)))
			data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(l.topicID[:]))
			data = binary.BigEndian.AppendUint64(data, uint64(end))
		}
	}
	if data == nil {
		return ""
	}
	return endsSeparator + base64.RawStdEncoding.EncodeToString(data)
}

// LoadEnds removes the suffix from the metadata of a task's committed offsets. The end offsets in
// the suffix become the minimum targets of the stores' next restore.
func LoadEnds(stores []*Store, offsets []gateway.Offset) error {
	for _, s := range stores {
		s.logs[0].committedEnd = 0
	}
	for i := range offsets {
		var suffix string
		offsets[i].Metadata, suffix, _ = strings.Cut(offsets[i].Metadata, endsSeparator)
		data, err := base64.RawStdEncoding.DecodeString(suffix)
		for ; err == nil && len(data) >= endBytes; data = data[endBytes:] {
			for _, s := range stores {
				if err := s.logs[0].loadEnd(data); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (l *changelog) loadEnd(entry []byte) error {
	if binary.BigEndian.Uint32(entry) != crc32.ChecksumIEEE([]byte(l.Topic)) {
		return nil
	}
	if binary.BigEndian.Uint32(entry[4:]) != crc32.ChecksumIEEE(l.topicID[:]) {
		return fmt.Errorf("changelog %q was deleted after the last commit; %w",
			l.Topic, ErrChangelogLost)
	}
	l.committedEnd = max(l.committedEnd, int64(binary.BigEndian.Uint64(entry[8:])))
	return nil
}

// end returns the changelog's end offset after a transaction. The argument ends lists the end
// offsets of the partitions that the transaction wrote, sorted by partition.
func (l *changelog) end(ends []gateway.Offset) int64 {
	if i, written := slices.BinarySearchFunc(ends, l.TopicPartition, gateway.Offset.Compare); written {
		return ends[i].Offset
	}
	return l.checkpoint.Offset
}
