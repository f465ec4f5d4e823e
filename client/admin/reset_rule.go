package admin

import (
	"errors"
	"fmt"
	"math"
	"regexp"
)

// ErrNoCommittedOffset is the result of ResetByShift for a partition without a committed offset.
var ErrNoCommittedOffset = errors.New("no committed offset to shift")

// ResetRule determines the new offset of a partition.
type ResetRule struct {
	Kind ResetKind
	// Value is an offset, a record count or a Unix time in milliseconds, depending on Kind.
	Value int64
}

// ResetKind is a strategy for choosing the new offset.
type ResetKind int

// The reset strategies.
const (
	ResetToEarliest ResetKind = iota
	ResetToLatest
	ResetToCurrent // the committed offset, or the end offset if there is none
	ResetToOffset
	ResetToTail   // Value records before the end offset
	ResetToTime   // the first record at or after Value, or the end offset if there is none
	ResetByShift  // the committed offset plus Value
	ResetToListed // the partition's entry in ResetRequest.Offsets
)

// partitionOffsets is the state of a partition before a reset.
type partitionOffsets struct {
	// The log holds the offsets [start, end).
	start, end int64
	// byTime is the first offset at or after the rule's time, or negative if there is none.
	byTime int64
	// committed is the group's offset, or negative if there is none.
	committed int64
}

// resolve returns the new offset, and a note if it differs from the requested one. As in Kafka's
// tool, an offset outside the log is clamped to the log's range.
func (r ResetRule) resolve(p partitionOffsets) (offset int64, note string, err error) {
	switch r.Kind {
	case ResetToLatest:
		return p.end, "", nil
	case ResetToTail:
		return max(p.start, p.end-r.Value), "", nil
	case ResetToTime:
		if p.byTime < 0 {
			return p.end, "", nil
		}
		return p.byTime, "", nil
	case ResetToCurrent:
		if p.committed < 0 {
			return p.end, fmt.Sprintf("no committed offset; using the end offset %d", p.end), nil
		}
		return p.committed, "", nil
	case ResetByShift:
		if p.committed < 0 {
			return 0, "", ErrNoCommittedOffset
		}
		offset, note = p.clamp(p.committed + min(r.Value, math.MaxInt64-p.committed))
		return offset, note, nil
	case ResetToOffset, ResetToListed:
		offset, note = p.clamp(r.Value)
		return offset, note, nil
	}
	return p.start, "", nil
}

func (p partitionOffsets) clamp(offset int64) (clamped int64, note string) {
	switch {
	case offset > p.end:
		return p.end, fmt.Sprintf("offset %d is out of range; using the end offset %d", offset, p.end)
	case offset < p.start:
		return p.start, fmt.Sprintf("offset %d is out of range; using the log start offset %d",
			offset, p.start)
	}
	return offset, ""
}

// recentUnixTime matches the years 2017 to 2033 in seconds, milliseconds or a finer unit, but not
// the numbers that scripts use for the end of a log, such as 9999999999 and 2147483647.
var recentUnixTime = regexp.MustCompile(`^1[5-9]\d{8}(\d{3})*$`)

// checkNotATime rejects an offset that looks like a time and is far beyond the largest end offset.
// Clamping it would skip every record.
func (r ResetRule) checkNotATime(end int64) error {
	if r.Kind != ResetToOffset || r.Value/10 < end ||
		!recentUnixTime.MatchString(fmt.Sprint(r.Value)) {
		return nil
	}
	return fmt.Errorf("offset %d is out of range and looks like a Unix time; select the latest "+
		"offset or a time, which on the command line is @%[1]d", r.Value)
}
