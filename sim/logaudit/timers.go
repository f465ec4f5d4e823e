package logaudit

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// postponedSegmentsMin is the number of segments from which a log may postpone a roll, at the
// lowest limit that the simulator sets.
const postponedSegmentsMin = 64

// CheckRolls returns an error if a batch from an offset on belongs in a new segment, according to
// segment.ms or segment.bytes. Compaction may have merged the segments below compacted.
func (f *Files) CheckRolls(from, compacted kafka.Offset, settings *config.TopicConfig) error {
	if len(f.segments) >= postponedSegmentsMin {
		return nil
	}
	for i := range f.segments {
		s := &f.segments[i]
		if s.base < compacted || len(s.batches) < 2 || s.batches[len(s.batches)-1].base < from {
			continue
		}
		first := &s.batches[0]
		// If compaction has emptied the first batch, segment.ms counts from the segment's creation.
		hasTime := first.timestamp > 0 && first.records > 0
		size := int64(first.size)
		for _, b := range s.batches[1:] {
			size += int64(b.size)
			isLate := hasTime && int64(b.timestamp-first.timestamp) > settings.SegmentMs
			if b.base >= from && (isLate || size > int64(settings.SegmentBytes)) {
				return fmt.Errorf("%s has grown to %d bytes and %d ms at offset %d; segment.bytes is %d, "+
					"and segment.ms %d", s.stem, size, b.timestamp-first.timestamp, b.base,
					settings.SegmentBytes, settings.SegmentMs)
			}
		}
	}
	return nil
}

// CheckCompactionLag returns an error if a compaction of the offsets [from, end) has included a
// record that is younger than min.compaction.lag.ms even now.
func (f *Files) CheckCompactionLag(from, end kafka.Offset, now kafka.Timestamp, lagMs int64) error {
	for b := range f.batches() {
		if age := int64(now - b.timestamp); b.base >= from && b.next <= end && 0 <= age && age < lagMs {
			return fmt.Errorf("offset %d is compacted at an age of %d ms; min.compaction.lag.ms is %d",
				b.base, age, lagMs)
		}
	}
	return nil
}
