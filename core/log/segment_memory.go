package log

const (
	// A segment takes segmentHeapBytes, and has the log's directory in namesPerSegment file names.
	segmentHeapBytes = 1300
	namesPerSegment  = 4
	// earlyRollBytes is the size from which a segment rolls regardless of the memory.
	earlyRollBytes = 32 << 20
)

// SegmentMemoryBytes estimates the memory of the closed segments, including deleted ones whose
// files still exist. The function passed to OnChange is called after it grows.
func (l *Log) SegmentMemoryBytes() int64 {
	count := max(len(l.chain.Segments)-1, 0) + len(l.obsolete)
	return int64(count) * l.memoryPerSegment()
}

func (l *Log) memoryPerSegment() int64 {
	return int64(segmentHeapBytes + namesPerSegment*len(l.chain.Dir))
}

// LimitSegments sets the function that is asked for memory before a small segment is rolled. While
// it returns false, appends continue in the active segment.
func (l *Log) LimitSegments(admits func(bytes int64) bool) { l.admitsSegment = admits }

// affordsRoll reports whether the memory allows a roll that is due. A log's only segment can always
// be closed, because retention could otherwise never delete its records. Without memory for more
// segments, a log thus keeps up to twice retention.ms or retention.bytes. RollForCompaction ignores
// the memory, so that max.compaction.lag.ms holds.
func (l *Log) affordsRoll() bool {
	isEarly := len(l.chain.Segments) > 1 && l.chain.Active().Size < earlyRollBytes
	return !isEarly || l.admitsSegment == nil || l.admitsSegment(l.memoryPerSegment())
}

// rollIfAffordable is like Roll, but does nothing for lack of memory.
func (l *Log) rollIfAffordable() error {
	if l.chain.Active().Size == 0 || !l.affordsRoll() {
		return nil
	}
	return l.Roll()
}
