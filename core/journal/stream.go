package journal

import (
	"hash/crc32"
	"slices"

	"odradek/core/task"
)

// A State with very many producers is larger than a staging buffer. It gets a frame of its own,
// which refers to the State's pieces, and which the committer writes one buffer at a time. A crash
// between two of those writes leaves an ordinary torn frame.

// stageStreamed is stage for an entry with pieces that does not fit in a staging buffer.
func (j *Journal) stageStreamed(e *Entry) {
	if j.filling.entries > 0 {
		j.full = append(j.full, j.filling)
		j.filling = j.takeFrame(0)
	}
	header := make([]byte, entryHeaderSize)
	putEntryHeader(header, e)
	f := j.filling
	f.streamed = append([][]byte{header, slices.Clone(e.Data)}, e.Pieces...)
	f.used += entryHeaderSize + e.DataBytes()
	f.limit = f.used
	f.count(e)
	j.stagedBytes += int64(padded(f.used))
	j.work.Notify()
}

// writeStreamed writes a streamed frame at the end of a file.
func (j *Journal) writeStreamed(t *task.Task, f *frame, h frameHeader, to *journalFile) error {
	for _, piece := range f.streamed {
		f.crc = crc32.Update(f.crc, j.table, piece)
		t.Pace(1)
	}
	f.putHeader(h, j.options.Run.Salt)
	position := to.position
	filled := frameHeaderSize
	for _, piece := range f.streamed {
		for len(piece) > 0 {
			if filled == len(f.bytes) {
				if err := j.writeBlocks(t, to, f.bytes, position); err != nil {
					return err
				}
				position += int64(filled)
				filled = 0
			}
			n := copy(f.bytes[filled:], piece)
			filled += n
			piece = piece[n:]
		}
	}
	f.streamed = nil
	clear(f.bytes[filled:padded(filled)])
	return j.writeBlocks(t, to, f.bytes[:padded(filled)], position)
}
