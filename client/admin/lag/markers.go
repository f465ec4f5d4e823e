package lag

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/rawfetch"
)

const (
	// markerBytes is the size limit that fits one transaction marker. A leader omits a larger batch,
	// except for the first in a response.
	markerBytes = 128
	// abortedBytes fits a batch of the default maximum size.
	abortedBytes = 1100 << 10
	// searchBytesMax limits the bytes that findMarkers fetches from one leader.
	searchBytesMax = 32 << 20
)

// AddMarkers sets the Markers of a planned reset. They stay 0 in a partition that is unavailable.
func AddMarkers(ctx context.Context, client *kgo.Client, plan []admin.OffsetReset) {
	var before, after admin.Group
	for _, r := range plan {
		p := admin.GroupPartition{Topic: r.Topic, Partition: r.Partition, Committed: r.Committed}
		before.Partitions = append(before.Partitions, p)
		p.Committed = r.Offset
		after.Partitions = append(after.Partitions, p)
	}
	recordsEnd := map[partitionKey]int64{}
	for _, g := range Measure(ctx, client, &before, &after).Groups {
		for _, p := range g.Partitions {
			if p.Markers > 0 {
				recordsEnd[p.key()] = p.End - p.Markers
			}
		}
	}
	for i, r := range plan {
		if end, found := recordsEnd[partitionKey{r.Topic, r.Partition}]; found {
			plan[i].Markers = max(0, r.End-end)
		}
	}
}

// markerSearch finds out which positions in a partition have no record after them. It tries the
// last offset and then each position from the highest down, and ends at the first record.
type markerSearch struct {
	// next is the next fetch.
	next rawfetch.Partition
	// positions are those that remain, in ascending order. The last one is being tried.
	positions []int64
	// empty is the offset from which there is no record.
	empty int64
}

// findMarkers sets Markers with fetches, for a leader that does not report them, such as Apache
// Kafka. One request covers all partitions, and ends the search in those whose last batch is not a
// marker. After a failure or at a limit, the remaining offsets count as records.
func (m *Measurement) findMarkers(
	ctx context.Context, leader kmsg.Requestor, partitions []*Partition,
) {
	searches := map[partitionKey]*markerSearch{}
	for _, p := range partitions {
		if p.Next() >= p.End {
			continue
		}
		if searches[p.key()] == nil {
			searches[p.key()] = &markerSearch{positions: []int64{p.End - 1}, empty: p.End,
				next: rawfetch.Partition{Topic: p.Topic, TopicID: m.topics[p.Topic].TopicID,
					Index: p.Partition, Offset: p.End - 1, BytesMax: markerBytes}}
		}
		s := searches[p.key()]
		s.positions = append(s.positions, p.Next())
	}
	pending := slices.Collect(maps.Values(searches))
	for _, s := range pending {
		slices.Sort(s.positions)
	}
	for spent := 0; len(pending) > 0 && spent < searchBytesMax; {
		var bytes int
		pending, bytes = m.continueSearches(ctx, leader, pending)
		spent += max(bytes, fetchCostBytes)
	}
	for _, p := range partitions {
		if s := searches[p.key()]; s != nil {
			p.Markers = p.End - s.empty
		}
	}
}

// continueSearches sends one fetch. It returns the searches that need another, and the bytes read.
func (m *Measurement) continueSearches(
	ctx context.Context, leader kmsg.Requestor, searches []*markerSearch,
) (pending []*markerSearch, bytes int) {
	var wanted []rawfetch.Partition
	byName := map[rawfetch.Partition]*markerSearch{}
	for _, s := range searches {
		wanted = append(wanted, s.next)
		// A response has either the name or the ID.
		byName[rawfetch.Partition{Topic: s.next.Topic, Index: s.next.Index}] = s
		byName[rawfetch.Partition{TopicID: s.next.TopicID, Index: s.next.Index}] = s
	}
	options := rawfetch.Options{Committed: true, BytesMax: searchBytesMax}
	response, err := options.Request(wanted...).RequestWith(ctx, leader)
	if err != nil {
		return nil, 0
	}
	for _, t := range response.Topics {
		for _, result := range t.Partitions {
			bytes += len(result.RecordBatches)
			s := byName[rawfetch.Partition{Topic: t.Topic, TopicID: t.TopicID, Index: result.Partition}]
			if s == nil {
				continue
			}
			fetched, next := options.Records(m.client, s.next, &result)
			hasRecord := len(fetched.Records) > 0 && fetched.Records[0].Offset < s.empty
			if fetched.Err != nil || hasRecord || next <= s.next.Offset {
				continue
			}
			if len(result.AbortedTransactions) > 0 {
				s.next.BytesMax = abortedBytes // a large batch may be aborted too
			}
			if s.advance(next) {
				pending = append(pending, s)
			}
		}
	}
	return pending, bytes
}

// advance records that the last fetch has found no record below next. It reports whether the search
// continues.
func (s *markerSearch) advance(next int64) bool {
	if next < s.empty {
		s.next.Offset = next
		return true
	}
	s.empty = s.positions[len(s.positions)-1]
	lower, _ := slices.BinarySearch(s.positions, s.empty)
	s.positions = s.positions[:lower]
	if lower == 0 {
		return false
	}
	s.next.Offset = s.positions[lower-1]
	return true
}
