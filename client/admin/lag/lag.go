package lag

import (
	"cmp"
	"errors"
	"time"

	"odradek/client/admin"
	"odradek/core/protocol/unread"
)

// ErrAgeSkipped means that AddAges reached its fetch limit, ageBytesMax, before it read the
// partition.
var ErrAgeSkipped = errors.New("too many lagging partitions to read a record from each")

// Group is a group with its lag.
type Group struct {
	*admin.Group
	// Partitions shadows admin.Group.Partitions. It is sorted by topic and partition.
	Partitions []*Partition
}

// Partition is a group's position in a partition. Package unread defines its Lag. If Lag is -1
// because of a failure, Err is set.
type Partition struct {
	admin.GroupPartition
	// Start, End and Markers are those of unread.Log. Start and End are -1 if they are unavailable.
	Start, End, Markers int64
	// TopicDeleted is set if the group has an offset for a topic or partition that no longer exists.
	TopicDeleted bool
	// NoRecords is set if the unconsumed offsets are all transaction markers, aborted or compacted
	// away. Lag is then 0.
	NoRecords bool
	// Oldest is the timestamp of the first unconsumed record. If it is zero although Lag is
	// positive, AgeErr has the reason.
	Oldest time.Time
	AgeErr error

	share bool
}

// Next returns the first offset that the group can still read.
func (p *Partition) Next() int64 { return max(p.Committed, p.Start) }

// Expired returns the number of offsets that were deleted before the group consumed them.
func (p *Partition) Expired() int64 {
	if p.Committed < 0 {
		return 0
	}
	return p.Next() - p.Committed
}

// setLag computes Lag and NoRecords from the offsets.
func (p *Partition) setLag() {
	left := unread.Log{Start: p.Start, End: p.End, Markers: p.Markers}.Lag(p.Committed)
	p.NoRecords = left == 0 && p.Next() < p.End
	switch {
	case p.Err != nil:
		p.Lag = -1
	case p.share && p.Committed < 0: // the first fetch decides which records are jobs
		p.Lag = -1
	case p.share && p.Lag >= 0:
		p.Lag = min(p.Lag, left) // the broker's lag already excludes finished records
	default:
		p.Lag = left
	}
}

// Total is the lag of several partitions.
type Total struct {
	// Lag is -1 if no partition has a known lag. It is a lower bound if Err is set.
	Lag int64
	Err error
	// Oldest is the earliest timestamp of an unconsumed record, or zero. If AgeErr is set, some
	// partitions were not read and may hold an older record.
	Oldest time.Time
	AgeErr error
}

// Sum returns the total of partitions.
func Sum(partitions ...*Partition) Total {
	total := Total{Lag: -1}
	for _, p := range partitions {
		if p.Lag >= 0 {
			total.Lag = max(total.Lag, 0) + p.Lag
		}
		if !p.Oldest.IsZero() && (total.Oldest.IsZero() || p.Oldest.Before(total.Oldest)) {
			total.Oldest = p.Oldest
		}
		total.Err, total.AgeErr = cmp.Or(total.Err, p.Err), cmp.Or(total.AgeErr, p.AgeErr)
	}
	total.AgeErr = cmp.Or(total.AgeErr, total.Err)
	return total
}

// Total returns the lag of the whole group.
func (g *Group) Total() Total {
	if g.Err != nil {
		return Total{Lag: -1, Err: g.Err, AgeErr: g.Err}
	}
	return Sum(g.Partitions...)
}
