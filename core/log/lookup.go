package log

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// errStop ends a scan that has found what it was looking for.
var errStop = errors.New("found")

// Found is a record found by its timestamp.
type Found struct {
	Offset    kafka.Offset
	Timestamp kafka.Timestamp
	// Epoch is the leader epoch of the record's batch.
	Epoch kafka.LeaderEpoch
	// Found is false where there is no such record; the rest is then -1.
	Found bool
}

func nothingFound() Found {
	return Found{kafka.NoOffset, kafka.NoTimestamp, kafka.NoLeaderEpoch, false}
}

// OffsetForTimestamp finds the first record below upTo whose timestamp is at
// least timestamp. It decodes the records of a batch. Source: KIP-79.
func (l *Log) OffsetForTimestamp(
	t *task.Task, timestamp kafka.Timestamp, upTo kafka.Offset,
) (Found, error) {
	if err := l.Failed(); err != nil {
		return nothingFound(), err
	}
	// Segments may come and go while this waits, and one may take the place of several:
	// so what was searched is known by its offsets.
	for next := l.logStartOffset; l.failed == nil && next < upTo; {
		s := l.chain.From(next)
		if s == nil || s.Base >= upTo {
			break
		}
		from, searched := max(next, l.logStartOffset), s.Next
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
	return nothingFound(), l.failed
}

// OffsetOfMaxTimestamp finds the first record that is as new as any, if that is
// below upTo. As Kafka's, it speaks of what the segments hold, so the record may
// lie before logStartOffset. Source: KIP-734.
func (l *Log) OffsetOfMaxTimestamp(t *task.Task, upTo kafka.Offset) (Found, error) {
	if err := l.Failed(); err != nil {
		return nothingFound(), err
	}
	newest := l.chain.Segments[0]
	for _, s := range l.chain.Segments {
		if s.MaxTimestamp > newest.MaxTimestamp {
			newest = s
		}
	}
	timestamp := newest.MaxTimestamp
	if timestamp < 0 {
		return nothingFound(), nil
	}
	found, err := l.searchSegment(t, newest, func(r recordAt) bool {
		return r.timestamp == timestamp
	}, timestamp, 0)
	return found.below(upTo), err
}

func (f Found) below(upTo kafka.Offset) Found {
	if f.Found && f.Offset >= upTo {
		return nothingFound()
	}
	return f
}

// recordAt is a record's place and time.
type recordAt struct {
	offset    kafka.Offset
	timestamp kafka.Timestamp
}

// searchSegment finds the first record of a segment that matches, from where
// the time index says that records become as new as atLeast, and not in batches
// that end before an offset.
func (l *Log) searchSegment(t *task.Task, s *segment.Segment, match func(recordAt) bool,
	atLeast kafka.Timestamp, start kafka.Offset) (Found, error) {
	s.Acquire()
	defer s.Release()
	l.awaitFile(t, s)
	if err := s.Open(); err != nil {
		return nothingFound(), err
	}
	w := s.NewWalker(t)
	position, err := s.PositionBeforeTime(&w, atLeast)
	if l.rebuildSoon(s); err != nil {
		return nothingFound(), err
	}
	found := nothingFound()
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
		err = nil
	}
	return found, err
}

// searchBatch finds the first record of a batch that matches. Compressed records may be any
// number, and are looked at beside the shard: by one task at a time, as each needs a window.
func (l *Log) searchBatch(
	t *task.Task, b batch.Batch, match func(recordAt) bool,
) (found Found, err error) {
	found = nothingFound()
	search := func() {
		var codecs batch.Codecs
		var at recordAt
		at.offset, at.timestamp, err = b.Find(&codecs, func(o kafka.Offset, t kafka.Timestamp) bool {
			return match(recordAt{o, t})
		})
		if err == nil && at.offset != kafka.NoOffset {
			found = Found{at.offset, at.timestamp, b.LeaderEpoch(), true}
		}
	}
	if b.Codec() == batch.Uncompressed {
		search()
		return found, err
	}
	h := l.home
	for h.searches {
		if err := h.searched.Wait(t, kafka.Never, "another timestamp lookup"); err != nil {
			return nothingFound(), err
		}
	}
	h.searches = true
	h.Beside(t, search)
	h.searches = false
	h.searched.Notify()
	return found, err
}
