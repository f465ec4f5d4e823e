package log

import (
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/segment"
)

// checkTorn fails if the invalid bytes after the scanned part of a segment are not a torn write. It
// is not enough that the scan has reached the recovery point: the offsets may be those of foreign
// batches, with the log's own records behind them.
func (r *recovery) checkTorn(l *RecoveredLog, s *segment.Segment) error {
	point := l.checkpointed.recoveryPoint
	if point <= s.Base {
		return nil
	}
	var evidence string
	switch {
	case r.found.Clean && s.Next > point:
		evidence = "the shutdown was clean"
	case r.hasSavedSize(l, s):
		evidence = "the file had this size at the last shutdown"
	default:
		found, err := r.hasUnscannedBelow(s, point)
		if !found {
			return err
		}
		evidence = "a batch below the recovery point follows"
	}
	return fmt.Errorf("%w: %s at %d: an invalid batch is not a torn write, because %s; if no other"+
		" replica has the records, restore the file or, to accept the loss, stop the node and delete"+
		" the partition's entry from %s", ErrCorrupt, s.Name, s.Size, evidence, filename.RecoveryPoints)
}

// hasSavedSize reports whether a segment's file has the size in the log's discarded State.
func (r *recovery) hasSavedSize(l *RecoveredLog, s *segment.Segment) bool {
	saved := r.stale[l.Partition]
	return saved != nil && slices.ContainsFunc(saved.Segments, func(known segment.State) bool {
		return known.Base == s.Base && known.Size == s.File.Size()
	})
}

// hasUnscannedBelow searches every position after the scanned part of a segment for a valid batch
// below an offset. A batch at the segment's base offset cannot belong there.
func (r *recovery) hasUnscannedBelow(s *segment.Segment, offset kafka.Offset) (bool, error) {
	window := make([]byte, batchfile.StepBytes+batch.HeaderSize)
	for from := s.Size; from < s.File.Size(); from += batchfile.StepBytes {
		n, err := s.File.ReadAt(r.task, window, kafka.Position(from))
		if err != nil {
			return false, err
		}
		for i := 0; i+batch.HeaderSize <= n; i++ {
			header := batch.Batch(window[i : i+batch.HeaderSize])
			if header.BaseOffset() <= s.Base || header.BaseOffset() >= offset || isGarbled(header) {
				continue
			}
			b, err := r.batchAt(s.Name, from+int64(i))
			if err != nil || b != nil {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// isGarbled reports whether a header is implausible. That of a batch which compaction has emptied
// counts too, because it resembles zeros.
func isGarbled(header batch.Batch) bool {
	offsets := int64(header.NextOffset() - header.BaseOffset())
	records := int64(header.RecordCount())
	const offsetsMax = 1 << 20
	return header.Magic() != batch.MagicV2 || records <= 0 || records > offsets ||
		offsets > offsetsMax
}
