package records

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A scan reads pages of records from a topic, forwards or backwards, across partitions. It merges
// one lane (scan_lane.go) per partition.
//
// It sends plain ListOffsets and Fetch requests and keeps nothing between pages: a cursor, which
// holds one offset per partition, is the whole state. Unlike a consumer, it knows when a range is
// exhausted, so transaction markers and compacted offsets never make it wait.

// lookaheadItems is the initial number of items to buffer ahead of the merge, divided among the
// partitions.
const lookaheadItems = 2000

// scanQuery describes a page of items of type T, each of which summarizes a record.
type scanQuery[T any] struct {
	// The scan starts at From and moves towards To.
	From, To cursor
	Backward bool
	Limit    int
	// BytesMax (after decompression) and Duration end the scan early, once it has made progress.
	BytesMax int64
	Duration time.Duration
	// Match selects records.
	Match func(*kgo.Record) bool
	// Summarize must not retain the record or its bytes. If err is set, the record is a placeholder
	// for a batch that cannot be decoded.
	Summarize func(record *kgo.Record, err error) T
}

// scanPage holds the matching records in [Older, Newer).
//
// Invariant: it holds exactly those records, even if a partition fails or the budget runs out, so
// paging neither skips nor repeats a record. Only the order across partitions, which follows
// timestamps, is best effort.
type scanPage[T any] struct {
	// Items are in scan order.
	Items        []T
	Older, Newer cursor
	// Bytes is the amount of data decoded.
	Bytes int64
	// OverBudget means that scanQuery.BytesMax or scanQuery.Duration ended the scan.
	OverBudget bool
}

// merge combines the lanes of a query by timestamp.
type merge[T any] struct {
	topic      *scanTopic
	query      *scanQuery[T]
	lanes      []*lane[T]
	decoder    batchDecoder
	page       scanPage[T]
	deadline   time.Time
	progressed bool
}

// readScanPage returns one page. It fails only if ctx ends; other failures are in
// scanPartition.Err.
func readScanPage[T any](ctx context.Context, t *scanTopic,
	query scanQuery[T]) (scanPage[T], error) {
	m := &merge[T]{topic: t, query: &query, deadline: time.Now().Add(query.Duration)}
	from, reached := slices.Clone(query.From), slices.Clone(query.From)
	for i, p := range t.Partitions {
		if p.Err == nil && from[i] != unknownOffset && query.To[i] != unknownOffset {
			from[i] = p.clamp(from[i])
			m.lanes = append(m.lanes, newLane(&query, i, p))
		}
	}
	for len(m.page.Items) < query.Limit {
		m.fill(ctx)
		next := m.nextLane()
		if next == nil {
			break
		}
		m.page.Items = append(m.page.Items, next.ready[0].item)
		next.ready = next.ready[1:]
	}
	for _, l := range m.lanes {
		reached[l.index] = l.position()
	}
	if m.page.Older, m.page.Newer = from, reached; query.Backward {
		m.page.Older, m.page.Newer = reached, from
	}
	return m.page, ctx.Err()
}

// fill fetches until every lane has an item or is exhausted, or the budget is spent.
func (m *merge[T]) fill(ctx context.Context) {
	for {
		var empty []*lane[T]
		for _, l := range m.lanes {
			if l.needsFetch() {
				empty = append(empty, l)
			}
		}
		if len(empty) == 0 || m.stop(ctx) {
			return
		}
		slices.SortStableFunc(empty, func(a, b *lane[T]) int { return cmp.Compare(a.turns, b.turns) })
		var fetches []*fetch
		bytes := 0
		for _, l := range empty {
			if bytes += l.fetchBytes; bytes > roundBytesMax {
				break
			}
			fetches = append(fetches, l.nextFetch())
		}
		m.topic.fetchAll(ctx, fetches)
		fetched := time.Now()
		for i, f := range fetches {
			if f.partition.Err != nil {
				continue
			}
			// One slow leader may have used up all of the time, so the fetched results get a budget of
			// their own. Only an expensive Match or Summarize reaches its time limit.
			spent := m.page.Bytes > min(roundBytesMax, m.query.BytesMax) ||
				time.Since(fetched) > m.query.Duration
			if ctx.Err() != nil || spent && m.stop(ctx) {
				return
			}
			l := empty[i]
			frontier := l.frontier
			m.page.Bytes += int64(l.consume(m.decoder.batches(m.topic, f)))
			m.progressed = m.progressed || l.frontier != frontier
		}
	}
}

func (m *merge[T]) stop(ctx context.Context) bool {
	m.page.OverBudget = m.progressed &&
		(m.page.Bytes >= m.query.BytesMax || time.Now().After(m.deadline))
	return m.page.OverBudget || ctx.Err() != nil
}

// nextLane returns the lane whose item is next in (timestamp, partition) order, or nil.
func (m *merge[T]) nextLane() (best *lane[T]) {
	for _, l := range m.lanes {
		if len(l.ready) > 0 &&
			(best == nil || (l.ready[0].millis >= best.ready[0].millis) == m.query.Backward) {
			best = l
		}
	}
	return best
}
