package observe

import (
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/disk"
	"odradek/sim/server"
)

// segmentReader follows the segment files and the write buffer of a log that is only appended to.
type segmentReader struct {
	node *server.Node
	dir  string
	// file and position are where the next read starts, and next is the first offset that it wants.
	file     string
	position int64
	next     kafka.Offset
	// corrupt is set once invalid bytes have been skipped.
	corrupt bool
}

// read returns the valid batches from the last call's end to this one's. unwritten is the log's
// write buffer.
func (s *segmentReader) read(end kafka.Offset, unwritten []byte) (batches []batch.Batch) {
	device, names := s.files()
	for _, name := range names {
		if !strings.HasSuffix(name, ".log") || name < s.file || s.next >= end {
			continue
		}
		if name != s.file {
			s.file = name
			s.position = 0
		}
		contents, _ := device.ContentsFrom(s.dir+"/"+name, s.position)
		stored, used := s.split(contents, end)
		batches = append(batches, stored...)
		s.position += int64(used)
	}
	// The position stays. When these batches reach the file, split skips them by their offsets.
	buffered, _ := s.split(unwritten, end)
	return append(batches, buffered...)
}

// split returns the valid batches in [s.next, end), and the number of bytes that it has consumed.
func (s *segmentReader) split(contents []byte, end kafka.Offset) (batches []batch.Batch, used int) {
	for used < len(contents) && s.next < end {
		b, _, err := batch.Next(contents[used:])
		if err != nil {
			s.corrupt = true
			return batches, len(contents)
		}
		used += len(b)
		switch {
		case b.Check() != nil || b.NextOffset() > end:
			s.corrupt = true
		case b.NextOffset() > s.next:
			batches = append(batches, b)
			s.next = b.NextOffset()
		}
	}
	return batches, used
}

// files returns the disk that has the log's directory, and the sorted names in it.
func (s *segmentReader) files() (*disk.Disk, []string) {
	for _, device := range s.node.Disks() {
		if names := device.Names(s.dir); names != nil {
			return device, names
		}
	}
	return nil, nil
}
