package lag

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
)

const (
	// ageBytesMax limits the total bytes that AddAges fetches. Each leader can exceed it by one batch.
	ageBytesMax = 8 << 20
	// fetchCostBytes is the minimum that a fetch counts towards ageBytesMax, which limits AddAges to
	// 512 fetches.
	fetchCostBytes = 16 << 10
	// peekBytes is the size limit of one fetch. It is enough to skip about 50 consecutive transaction
	// markers.
	peekBytes = 4 << 10
	// peeksMax limits the fetches for one partition.
	peeksMax = 8
)

var (
	errNoTimestamp = errors.New("the oldest unconsumed record has no timestamp")
	errNoRecord    = errors.New("found no record near the committed offset")
)

// AddAges sets Oldest for each lagging partition by reading its first unconsumed record, and stops
// fetching after ageBytesMax bytes. It starts with the partitions listed in first. It then takes
// one partition from each group in turn, beginning with each group's most lagging partition.
func (m *Measurement) AddAges(ctx context.Context, first ...*Partition) {
	var spent atomic.Int64
	fetch := func(ctx context.Context, peek admin.Peek) (admin.Peeked, error) {
		if !m.mayRead(peek.Topic) {
			return admin.Peeked{}, kerr.TopicAuthorizationFailed
		}
		if spent.Load() >= ageBytesMax {
			return admin.Peeked{}, ErrAgeSkipped
		}
		peeked, err := peek.Fetch(ctx, m.client)
		spent.Add(int64(max(peeked.Bytes, fetchCostBytes)))
		return peeked, err
	}
	m.eachLeader(ctx, m.lagging(first), func(ctx context.Context, leader int32, led []*Partition) {
		known := map[admin.Peek]age{} // cache, as groups are often at the same offset
		for _, p := range led {
			peek := admin.Peek{Leader: leader, Topic: p.Topic, TopicID: m.topics[p.Topic].TopicID,
				Partition: p.Partition, Offset: p.Next(), BytesMax: peekBytes}
			if _, found := known[peek]; !found {
				known[peek] = findAge(ctx, peek, p.End, fetch)
			}
			if result := known[peek]; result.err != nil {
				p.AgeErr = p.wrap(result.err)
			} else if p.Oldest = result.oldest; p.Oldest.IsZero() {
				p.Lag, p.NoRecords = 0, true
			}
		}
	})
}

// lagging returns the partitions with lag, in the order in which AddAges reads them.
func (m *Measurement) lagging(first []*Partition) (ordered []*Partition) {
	rank := map[*Partition]int{}
	for _, g := range m.Groups {
		byLag := slices.SortedStableFunc(slices.Values(g.Partitions),
			func(a, b *Partition) int { return cmp.Compare(b.Lag, a.Lag) })
		for i, p := range byLag {
			if p.Lag > 0 {
				rank[p], ordered = i, append(ordered, p)
			}
		}
	}
	for _, p := range first {
		rank[p] -= len(ordered)
	}
	slices.SortStableFunc(ordered, func(a, b *Partition) int { return cmp.Compare(rank[a], rank[b]) })
	return ordered
}

// age is the result of findAge. The zero value means that the range has no record.
type age struct {
	oldest time.Time
	err    error
}

// findAge returns the timestamp of the first record in [peek.Offset, end).
func findAge(ctx context.Context, peek admin.Peek, end int64,
	fetch func(context.Context, admin.Peek) (admin.Peeked, error)) age {
	for range peeksMax {
		peeked, err := fetch(ctx, peek)
		switch {
		case err != nil:
			return age{err: err}
		case len(peeked.Records) > 0 && peeked.Records[0].Offset < end:
			if timestamp := peeked.Records[0].Timestamp; timestamp.UnixMilli() >= 0 {
				return age{oldest: timestamp}
			}
			return age{err: errNoTimestamp}
		case peeked.Next >= end:
			return age{}
		case peeked.IsDownloading():
			return age{err: admin.ErrDownloading}
		case peeked.Next <= peek.Offset:
			return age{err: errNoRecord}
		}
		peek.Offset = peeked.Next
	}
	return age{err: errNoRecord}
}
