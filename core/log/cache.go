package log

import (
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// The page cache should hold what readers will ask for next. A sequential reader of old data
// therefore gets the range after its last read loaded in the background. It drops what it has read,
// unless another reader is behind it, and a follower drops what it has replicated:
//
//	leader     | on disk ... | kept | read | read ahead | on disk ... | cached while memory lasts |
//	follower   | on disk ...                                                           | recent |
//
// Eviction works for every batch size. Direct I/O would save a follower's copy, but little CPU
// time, and an append would wait for the device. Segment files are not recycled, because recovery
// could not tell their stale batches from new ones.
//
// Writing 1 GiB took 1.6 to 2.7 CPU seconds without eviction, 0.8 with it and 0.3 with direct I/O,
// but followers with direct I/O saved only 10 to 20% in `odradek bench bulk`.

const (
	// readAheadReads is the size of a read-ahead as a multiple of the read before it, up to
	// readAheadBytesMax. One starts when the data for less than half as many reads is cached.
	readAheadReads    = 4
	readAheadBytesMax = 8 << 20
	// readAheadsMax limits the concurrent read-aheads of a Home, which compete with its commits for
	// the device.
	readAheadsMax = 2
	// readBehindBytes is how much stays cached before a sequential reader, for others close to it.
	readBehindBytes = 8 << 20
	// followerCachedBytes is how much of its active segment a follower keeps in the page cache, for
	// the caught-up consumers that it serves if it becomes the leader. It evicts half as much at once.
	followerCachedBytes = 4 << 20
)

// Resident reports whether the part of the range that starts at a position can be sent without
// device I/O. Recent appends are assumed to be cached, which saves their readers two system calls.
func (r *Range) Resident(position kafka.Position, length int64, now kafka.Instant) bool {
	if length == 0 || r.segment.IsRecent(r.BaseOffset, now) && position >= r.assumedCachedFrom() {
		return true
	}
	resident := r.File.Resident(position, length)
	if !resident {
		r.segment.NoteCold()
	}
	return resident
}

// Load blocks until the range is in the page cache. Its file must be pinned.
func (r *Range) Load(t *task.Task) error {
	if r.File.Resident(r.Position, r.Length) {
		return nil
	}
	return r.File.Prefetch(t, r.Position, r.Length)
}

// assumedCachedFrom returns the position from which recent appends have not been evicted, however
// fast the segment grows.
func (r *Range) assumedCachedFrom() kafka.Position {
	const tailBytes = 1 << 20
	return kafka.Position(max(r.segment.Size-tailBytes, r.segment.Evicted))
}

// NoteRead reports whether the caller should check the cached offsets [from, end) before it serves
// them. It should if they may have been read from the device since they were last checked.
func (l *Log) NoteRead(from, end kafka.Offset, now kafka.Instant) (verify bool) {
	s := l.chain.BatchesFrom(from)
	return s != nil && s.NeedsVerification(from, end, now)
}

// NoteVerifiedRead records the offsets that one call of Verify has just covered. If they continue
// an earlier read, it starts to load the following ones into the page cache.
func (l *Log) NoteVerifiedRead(from, end kafka.Offset, now kafka.Instant) {
	s := l.chain.BatchesFrom(from)
	if s == nil || from >= end {
		return
	}
	last := &l.integrity.last
	if s.NoteVerified(from, end, now) && last.segment == s && last.Base == end {
		l.readAhead(last.cursor, last.bytes)
	}
}

// readAhead starts to load the data after a read of the given size, unless it is cached.
func (l *Log) readAhead(after cursor, readBytes int64) {
	h, s, position := l.home, after.segment, kafka.Position(after.Position)
	length := min(readAheadReads*readBytes, readAheadBytesMax)
	if s.ReadingAhead || h.readAheads == readAheadsMax || s.File == nil ||
		s.File.Resident(position, length/2) {
		return
	}
	h.sometimes("a sequential reader's next records are read ahead", true)
	if !s.HasReaderBefore(after.Base) { // which would have to load the same data again
		evictRead(s, after.Position-readBehindBytes)
	}
	s.NoteCold()
	s.ReadingAhead = true
	h.readAheads++
	h.Loop.Spawn("read ahead", func(t *task.Task) {
		if s.File != nil {
			s.Acquire()
			defer s.Release()
			_ = s.File.Prefetch(t, position, length) // the read that needs the range reports an error
		}
		s.ReadingAhead = false
		h.readAheads--
	})
}

// evictRead drops the data before a position, which a sequential reader has just loaded from the
// disk. A replay then reuses the same few pages, and displaces no others. Each part is dropped only
// once, so a segment that is replayed again stays cached.
func evictRead(s *segment.Segment, end int64) {
	if s.File != nil && end > s.Evicted && !s.IsPinned(0) {
		// Overlap the previous range, because the kernel drops only whole groups of pages.
		from := max(s.Evicted-readBehindBytes/4, end-2*readAheadBytesMax, 0)
		s.File.Evict(kafka.Position(from), end-from)
		s.Evicted = end
	}
}

// EvictReplicated drops all but the end of the active segment from the page cache. A follower calls
// it after a flush, if nothing is expected to read the log. It spares a segment that a response
// has yet to send, and does nothing under Background, where the kernel decides when to write back.
func (l *Log) EvictReplicated() {
	if l.Failed() != nil || l.config.FlushPolicy != Durable {
		return
	}
	s, kept := l.chain.Active(), int64(l.home.limits.followerCachedBytes)
	step := kept / 2
	end := (s.Size - kept) / step * step
	if s.File != nil && end > s.Evicted && !s.IsPinned(0) {
		l.home.sometimes("a follower evicts replicated records", true)
		// Repeat the previous step, whose last pages may still have been under writeback.
		from := max(s.Evicted-step, 0)
		s.File.Evict(kafka.Position(from), end-from)
		s.Evicted = end
	}
}
