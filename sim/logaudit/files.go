package logaudit

import (
	"iter"
	"strconv"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
)

// Disk gives access to files without taking simulated time.
type Disk interface {
	// Names lists a directory in ascending order.
	Names(dir string) []string
	// ContentsFrom returns a file's bytes from a position on.
	ContentsFrom(name string, position int64) (bytes []byte, ok bool)
}

// Files holds the batch headers of one log's local segments. The zero value is ready for Read.
type Files struct {
	// Work counts the files, batches and kilobytes visited. The caller may reset it.
	Work int

	disk     Disk
	segments []segment
	// start is the log's local start offset, which may be within the first segment.
	start kafka.Offset
	// rewrites changes when compaction or a reset has replaced files.
	rewrites [2]int64
}

type segment struct {
	// stem is the path without its suffix.
	stem    string
	base    kafka.Offset
	size    int64
	batches []header
}

// header describes the batch with the offsets [base, next).
type header struct {
	base, next    kafka.Offset
	timestamp     kafka.Timestamp
	producer      kafka.ProducerID
	size, records int32
	epoch         kafka.LeaderEpoch
	lastSequence  kafka.Sequence
	producerEpoch kafka.ProducerEpoch
	kind          kind
}

type kind uint8

const (
	plain kind = iota
	transactional
	commit
	abort
	// otherControl includes a marker whose record compaction has removed.
	otherControl
)

// Read brings the headers up to date. It reports whether the files have the log's size, which they
// lack while a compaction renames them or batches are in the write buffer.
func (f *Files) Read(disk Disk, l *log.Log) bool {
	if len(l.Unwritten()) > 0 {
		return false // a deleted segment of the same size could hide the difference
	}
	rewrites := [2]int64{int64(l.CompactedEndOffset()), int64(l.Resets())}
	f.disk = disk
	f.start = l.LocalStartOffset()
	if rewrites == f.rewrites && len(f.segments) > 0 && f.update(l) {
		return true
	}
	f.rewrites = rewrites
	f.segments = nil
	return f.update(l)
}

// update reads the batches after the known ones.
func (f *Files) update(l *log.Log) bool {
	last := len(f.segments) - 1
	for last >= 0 && f.segments[last].size == 0 {
		last-- // an empty segment cannot reveal a truncation
	}
	f.segments = f.segments[:last+1]
	if last >= 0 && !f.extend(&f.segments[last]) {
		return false
	}
	f.listSegments(l.Dir())
	f.readListed()
	if len(f.segments) > 1 && f.segments[1].base <= f.start && f.size() != l.SizeBytes() {
		f.segments = f.segments[1:]
	}
	return f.size() == l.SizeBytes() && f.end() <= l.LogEndOffset() && !f.predatesMerge(l)
}

// predatesMerge reports whether the log has joined the first segment with the next. A compaction
// that removes no record does so without changing the size.
func (f *Files) predatesMerge(l *log.Log) bool {
	return len(f.segments) > 1 && f.segments[0].size > 0 &&
		l.ClosedEndAfter(f.segments[0].base) > f.segments[1].base
}

// readListed reads the new segments, and drops the deleted ones except the last. If that one was
// active when its records were deleted, it stays in the log until the next retention check.
func (f *Files) readListed() {
	for len(f.segments) > 2 && f.segments[2].base <= f.start {
		f.segments = f.segments[1:]
	}
	for i := range f.segments {
		if s := &f.segments[i]; s.size == 0 {
			f.extend(s)
		}
	}
}

// listSegments adds the segments after the known ones.
func (f *Files) listSegments(dir string) {
	for _, name := range f.disk.Names(dir) {
		f.Work++
		stem, isLog := strings.CutSuffix(name, ".log")
		if !isLog {
			continue
		}
		base, err := strconv.ParseInt(stem, 10, 64)
		isNew := len(f.segments) == 0 || kafka.Offset(base) > f.segments[len(f.segments)-1].base
		if err == nil && isNew {
			f.segments = append(f.segments, segment{stem: dir + "/" + stem, base: kafka.Offset(base)})
		}
	}
}

// extend reads a segment from its last known batch on, and reports whether that batch is unchanged.
// If so, no truncation has replaced an earlier one, because that would change the leader epoch.
func (f *Files) extend(s *segment) bool {
	known := len(s.batches)
	var last header
	if known > 0 {
		last = s.batches[known-1]
		s.batches = s.batches[:known-1]
		s.size -= int64(last.size)
	}
	data, _ := f.disk.ContentsFrom(s.stem+".log", s.size)
	f.Work += 1 + len(data)>>10
	for len(data) > 0 {
		b, rest, err := batch.Next(data)
		if err != nil {
			break
		}
		s.batches = append(s.batches, headerOf(b))
		s.size += int64(len(b))
		data = rest
	}
	return known == 0 || (len(s.batches) >= known && s.batches[known-1] == last)
}

func headerOf(b batch.Batch) header {
	h := header{base: b.BaseOffset(), next: b.NextOffset(), timestamp: b.MaxTimestamp(),
		producer: b.ProducerID(), size: int32(len(b)), records: b.RecordCount(), epoch: b.LeaderEpoch(),
		lastSequence: b.LastSequence(), producerEpoch: b.ProducerEpoch()}
	_, control, isMarker := batch.ReadEnd(b)
	switch {
	case isMarker && control == batch.Abort:
		h.kind = abort
	case isMarker:
		h.kind = commit
	case b.IsControl():
		h.kind = otherControl
	case b.IsTransactional():
		h.kind = transactional
	}
	return h
}

func (f *Files) size() (bytes int64) {
	for i := range f.segments {
		bytes += f.segments[i].size
	}
	return bytes
}

// end returns the offset after the last batch, or the base offset of an empty last segment.
func (f *Files) end() kafka.Offset {
	if len(f.segments) == 0 {
		return 0
	}
	s := &f.segments[len(f.segments)-1]
	if len(s.batches) == 0 {
		return s.base
	}
	return s.batches[len(s.batches)-1].next
}

// batches iterates over the batches that have not been deleted.
func (f *Files) batches() iter.Seq[*header] {
	return func(yield func(*header) bool) {
		for i := range f.segments {
			list := f.segments[i].batches
			for j := range list {
				if list[j].next > f.start && !yield(&list[j]) {
					return
				}
			}
		}
	}
}

// CompleteFrom returns the offset from which neither deletion nor compaction has removed a record.
func (f *Files) CompleteFrom() kafka.Offset {
	from, next := f.start, f.start
	for b := range f.batches() {
		if b.base > next || kafka.Offset(b.records) < b.next-b.base {
			from = b.next
		}
		next = b.next
	}
	if next < f.end() {
		return f.end()
	}
	return from
}

// BytesBetween returns the size of the batches within the offsets [from, end).
func (f *Files) BytesBetween(from, end kafka.Offset) (bytes int64) {
	for b := range f.batches() {
		if b.base >= from && b.next <= end {
			bytes += int64(b.size)
		}
	}
	return bytes
}
