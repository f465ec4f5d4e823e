package log

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file decides from a partition's files and Kafka's checkpoints whether its log has
// lost records. Recovery uses it for logs without a saved State, and dump-log for any log.
// A log that lacks only its oldest segments stays online; see CheckStart.
//
// It reports a loss only with positive evidence. A gap in the offsets is not enough, because
// compaction leaves gaps, even in followers and in topics that are no longer compacted. A recovery
// point after the log end is not enough either, because it can predate a truncation or belong to a
// deleted topic of the same name.
//
// Three losses are therefore undetectable: records above the recovery point, a gap among records
// with keys that leaves no index file, and the first segments of a Kafka log together with their
// indexes, which looks like retention. See docs/internals/integrity.md.
//
// One false alarm is known: a compacted follower that stopped right after truncating into a gap.
// The operator clears it like a real loss, by deleting the partition's recovery point.

// ListedSegment describes the batches of a .log file.
type ListedSegment struct {
	// Next is the offset after the last batch, or Base if there is none.
	Base, Next int64
	// Keyless is set if the first record has no key. Compaction removes such records, and a
	// compacted topic rejects them.
	Keyless bool
}

// Listing is the evidence about one partition.
type Listing struct {
	// Segments are in offset order.
	Segments []ListedSegment
	// Files are the names in the partition's directory.
	Files []string
	// RecoveryPoint and Start (the log start offset) come from Kafka's checkpoint files. Each is
	// negative if its file has no entry for the partition.
	RecoveryPoint, Start int64
	// Clean is set if there is a clean shutdown marker, and Marker is its text.
	Clean  bool
	Marker string
	// Epochs returns the text of leader-epoch-checkpoint. It is rarely called.
	Epochs func() string
}

// CheckStart returns an error if the oldest segments are provably missing. The rest of such a log
// is usable.
func (l *Listing) CheckStart() error {
	if !l.trustsRecoveryPoint() || len(l.Segments) == 0 {
		return nil
	}
	return l.checkGap(0, 0)
}

// Check returns an error that names the first offsets that are provably missing after the start of
// the first segment, or nil.
func (l *Listing) Check() error {
	if !l.trustsRecoveryPoint() {
		return nil
	}
	var end int64
	for i, s := range l.Segments {
		if err := l.checkGap(i, end); i > 0 && err != nil {
			return err
		}
		end = max(end, s.Next)
	}
	if end < l.RecoveryPoint {
		return fmt.Errorf("the log ends at offset %d, but had records up to offset %d",
			end, l.RecoveryPoint)
	}
	return nil
}

// trustsRecoveryPoint is true after a clean shutdown, or if the recovery point has a producer
// snapshot. A shutdown or segment roll writes that snapshot, and a truncation deletes it.
func (l *Listing) trustsRecoveryPoint() bool {
	return l.RecoveryPoint > 0 && (l.Clean || l.has(l.RecoveryPoint, ".snapshot"))
}

// checkGap checks the offsets from end to the start of segment i.
func (l *Listing) checkGap(i int, end int64) error {
	from, to := max(end, l.Start), min(l.Segments[i].Base, l.RecoveryPoint)
	if from >= to {
		return nil
	}
	if evidence := l.explainGap(i, end, to); evidence != "" {
		return fmt.Errorf("offsets %d to %d are missing: %s", from, to-1, evidence)
	}
	return nil
}

// explainGap describes the evidence that the gap [from, to) before segment i once held records. It
// returns "" if there is none.
//
//tidy:allow bare-int64 a range, which tools have as plain numbers
func (l *Listing) explainGap(i int, from, to int64) string {
	if i == 0 && !l.Clean {
		return "" // retention may have advanced since the checkpoint
	}
	for _, name := range l.Files {
		digits, suffix, _ := strings.Cut(name, ".")
		base, err := strconv.ParseInt(digits, 10, 64)
		if err == nil && (suffix == "index" || suffix == "timeindex") && from <= base && base < to &&
			!l.has(base, ".log") && !l.has(base, ".log.deleted") {
			return name + " has no segment"
		}
	}
	if i == 0 && l.startIsExact() {
		return "the first segment begins after the log start offset"
	}
	before := slices.Clone(l.Segments[:i])
	slices.Reverse(before)
	if beginsKeyless(before) && beginsKeyless(l.Segments[i:]) {
		return "the adjacent segments have records without keys, so they were not compacted"
	}
	return ""
}

// startIsExact reports whether the first segment must contain Start, or offset 0 if the checkpoint
// has no entry. This holds only after a clean shutdown of Odradek. Apache Kafka omits most entries,
// and with tiered storage its log starts before the first local segment.
func (l *Listing) startIsExact() bool {
	if !strings.Contains(l.Marker, `"odradekStates"`) {
		return false
	}
	if l.Start >= 0 {
		return true
	}
	words := strings.Fields(l.Epochs()) // version, count, first epoch, its start offset
	return len(words) >= 4 && words[3] == "0"
}

func (l *Listing) has(base int64, suffix string) bool {
	return slices.Contains(l.Files, fmt.Sprintf("%020d%s", base, suffix))
}

// beginsKeyless reports whether the first non-empty segment starts with a record that has no key.
func beginsKeyless(segments []ListedSegment) bool {
	i := slices.IndexFunc(segments, func(s ListedSegment) bool { return s.Next > s.Base })
	return i >= 0 && segments[i].Keyless
}
