package tiering

import (
	"odradek/core/kafka"
	"odradek/core/protocol/walltime"
	"odradek/core/remote"
)

// ageLimit applies retention.ms to the segments of a manifest, in order. The age of a segment with
// a timestamp in the future counts from its upload. If that time is unknown or in the future too,
// the segment is undated, and expires with the next one that is not.
type ageLimit struct {
	now kafka.Timestamp
	// skippedMs does not count for the times that a broker has assigned.
	limitMs, skippedMs int64
	logAppendTime      bool
	hasUndated         bool
}

// defers reports whether a segment is undated.
func (a *ageLimit) defers(e *remote.Entry) bool {
	hasUploadTime := e.Uploaded >= 0 && !walltime.IsFuture(e.Uploaded, a.now)
	if a.limitMs < 0 || hasUploadTime {
		return false
	}
	// After an undated segment, only an upload time proves that that segment is old.
	defers := walltime.IsFuture(e.Newest(), a.now) || (a.hasUndated && a.hasOldRecords(e))
	a.hasUndated = a.hasUndated || defers
	return defers
}

func (a *ageLimit) isExceededBy(e *remote.Entry) bool {
	if a.limitMs < 0 {
		return false
	}
	hasOldUpload := int64(a.now-e.Uploaded)-a.skippedMs > a.limitMs
	if walltime.IsFuture(e.MaxTimestamp, a.now) {
		return hasOldUpload
	}
	return a.hasOldRecords(e) && (hasOldUpload || !a.hasUndated)
}

func (a *ageLimit) hasOldRecords(e *remote.Entry) bool {
	age := max(int64(a.now-e.Newest()), 0)
	if a.logAppendTime || e.MaxTimestamp < 0 {
		age -= a.skippedMs
	}
	return age > a.limitMs
}
