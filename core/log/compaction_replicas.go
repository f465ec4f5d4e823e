package log

import (
	"odradek/core/batch"
	"odradek/core/kafka"
)

// replication tracks what compaction has removed, so that no replica misses a tombstone or a
// transaction marker. It is not persisted: after a restart the log assumes that a tombstone may
// have been removed at any offset below its end. The protocol that uses it is in
// replica/replication.
type replication struct {
	expiredEnd, compactedEnd kafka.Offset
	// held is set if a pass kept expired tombstones or markers because a replica may still need them.
	// released is set once ReleaseExpired has requested another pass to remove them.
	held, released bool
	// verifiedIn is the leader epoch of the last MarkVerified, if verified is set.
	verifiedIn kafka.LeaderEpoch
	verified   bool
	resets     int
}

// noteFetched records that the leader had compacted away records in or before a fetched batch. end
// is the batch's end offset. Any of the missing records may have been a tombstone.
func (r *replication) noteFetched(end kafka.Offset) {
	r.expiredEnd, r.compactedEnd = max(r.expiredEnd, end), max(r.compactedEnd, end)
}

// noteSwap records the effect of a compaction pass when its output replaces the old segments.
func (r *replication) noteSwap(p *pass) {
	r.expiredEnd, r.compactedEnd = max(r.expiredEnd, p.filter.ExpiredEnd), max(r.compactedEnd, p.end)
	p.filter.ExpiredEnd = 0
}

// truncate records that the log now ends at an offset.
func (r *replication) truncate(end kafka.Offset) {
	r.expiredEnd, r.compactedEnd = min(r.expiredEnd, end), min(r.compactedEnd, end)
	r.verified = false
}

// ExpiredEndOffset returns an offset above every tombstone and transaction marker that compaction
// has removed as expired, either from this log or from a leader's log that this one has replicated.
func (l *Log) ExpiredEndOffset() kafka.Offset { return l.compaction.expiredEnd }

// CompactedEndOffset returns the offset up to which the log is known to be compacted.
func (l *Log) CompactedEndOffset() kafka.Offset { return l.compaction.compactedEnd }

// LeavesGap reports whether records are missing between the log's end and the end of a fetched
// batch, which means that compaction has removed them.
func (l *Log) LeavesGap(b batch.Batch) bool {
	return b.NextOffset()-l.logEndOffset > kafka.Offset(b.RecordCount())
}

// MarkVerified records that the leader of an epoch still has every tombstone and transaction marker
// that this log needs. A truncation clears the mark.
func (l *Log) MarkVerified(epoch kafka.LeaderEpoch) {
	l.compaction.verified, l.compaction.verifiedIn = true, epoch
}

// IsVerified reports whether MarkVerified is in effect for an epoch.
func (l *Log) IsVerified(epoch kafka.LeaderEpoch) bool {
	return l.compaction.verified && l.compaction.verifiedIn == epoch
}

// HoldsExpired reports whether the last pass kept expired tombstones or markers because a replica
// may still need them.
func (l *Log) HoldsExpired() bool { return l.compaction.held }

// ReleaseExpired makes the log due for another pass, even without new records, if HoldsExpired is
// true.
func (l *Log) ReleaseExpired() { l.compaction.released = l.compaction.held }

// Resets counts the calls of StartAt since the log was opened.
func (l *Log) Resets() int { return l.compaction.resets }
