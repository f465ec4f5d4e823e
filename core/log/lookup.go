package log

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// errStop ends a scan early without an error.
var errStop = errors.New("found")

// Found is the result of a lookup by timestamp.
type Found struct {
	Offset    kafka.Offset
	Timestamp kafka.Timestamp
	// Epoch is the leader epoch of the record's batch.
	Epoch kafka.LeaderEpoch
	// Found is false if no record matches. The other fields are then -1.
	Found bool
}

func notFound() Found {
	return Found{kafka.NoOffset, kafka.NoTimestamp, kafka.NoLeaderEpoch, false}
}

// OffsetForTimestamp finds the first local record below upTo whose timestamp is at least
// timestamp. It decodes the records of a batch. Source: KIP-79.
func (l *Log) OffsetForTimestamp(
	t *task.Task, timestamp kafka.Timestamp, upTo kafka.Offset,
) (Found, error) {
	if err := l.Failed(); err != nil {
		return notFound(), err
	}
	// Segments can be deleted or merged while this blocks, so track the progress by offset.
	for next := l.LocalStartOffset(); l.failed == nil && next < upTo; {
		s := l.chain.From(next)
		if s == nil || s.Base >= upTo {
			break
		}
		from, searched := max(next, l.LocalStartOffset()), s.Next
		if s.MaxTimestamp >= timestamp {
			found, err := l.searchSegment(t, s, func(r recordAt) bool {
				return r.offset >= from && r.timestamp >= timestamp
			}, timestamp, from)
			if err != nil || found.Found {
				return found.below(upTo), err
			}
		}
		next = searched
	}
	return notFound(), l.failed
}

// OffsetOfMaxTimestamp returns the first record with the log's maximum timestamp, if that record is
// below upTo. As in Kafka it considers whole segments, so the record may be below the log start
// offset. Source: KIP-734.
func (l *Log) OffsetOfMaxTimestamp(t *task.Task, upTo kafka.Offset) (Found, error) {
	if err := l.Failed(); err != nil {
		return notFound(), err
	}
	newest := l.chain.Segments[0]
	for _, s := range l.chain.Segments {
		if s.MaxTimestamp > newest.MaxTimestamp {
			newest = s
		}
	}
	timestamp := newest.MaxTimestamp
	if timestamp < 0 {
		return notFound(), nil
	}
	found, err := l.searchSegment(t, newest, func(r recordAt) bool {
		return r.timestamp == timestamp
	}, timestamp, 0)
	return found.below(upTo), err
}

func (f Found) below(upTo kafka.Offset) Found {
	if f.Found && f.Offset >= upTo {
		return notFound()
	}
	return f
}

// recordAt is a record's offset and timestamp.
type recordAt struct {
	offset    kafka.Offset
	timestamp kafka.Timestamp
}

// searchSegment returns the first matching record of a segment. It starts at the time index's
// position for the timestamp atLeast, and skips batches that end before the offset start.
func (l *Log) searchSegment(t *task.Task, s *segment.Segment, match func(recordAt) bool,
	atLeast kafka.Timestamp, start kafka.Offset) (Found, error) {
	s.Acquire()
	defer s.Release()
	l.awaitFile(t, s)
	if err := s.Open(); err != nil {
		return notFound(), err
	}
	w := s.NewWalker(t)
	position, err := s.PositionBeforeTime(&w, atLeast)
	if l.rebuildSoon(s); err != nil {
		return notFound(), err
	}
	found := notFound()
	err = s.Scan(t, position, func(b segment.Scanned) error {
		if found.Found || b.Batch.MaxTimestamp() < atLeast || b.Batch.LastOffset() < start {
			return nil
		}
		var err error
		found, err = l.searchBatch(t, b.Batch, match)
		if err == nil && found.Found {
			err = errStop
		}
		return err
	})
	if err == errStop {
		return found, nil
	}
	return found, err
}

// searchBatch returns the first matching record of a batch. A compressed batch can expand to any
// size, so it is searched on a worker thread. Only one such search runs at a time, because each
// needs a decompression window.
func (l *Log) searchBatch(
	t *task.Task, b batch.Batch, match func(recordAt) bool,
) (found Found, err error) {
	found = notFound()
	search := func() {
		var codecs batch.Codecs
		var at recordAt
		at.offset, at.timestamp = b.Locate(&codecs, func(o kafka.Offset, t kafka.Timestamp) bool {
			return match(recordAt{o, t})
		})
		if at.offset != kafka.NoOffset {
			found = Found{at.offset, at.timestamp, b.LeaderEpoch(), true}
		}
	}
	if b.Codec() == batch.Uncompressed {
		search()
		return found, nil
	}
	h := l.home
	h.searching.Acquire(t, "another timestamp lookup")
	defer h.searching.Release()
	h.OnWorker(t, search)
	return found, err
}
