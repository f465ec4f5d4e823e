package records

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

type item struct {
	partition int32
	offset    int64
	err       error
}

func newest(t *scanTopic, limit int) scanQuery[item] {
	return scanQuery[item]{From: t.End(), To: t.Start(), Backward: true, Limit: limit,
		BytesMax: 1 << 40, Duration: time.Hour, Match: func(*kgo.Record) bool { return true },
		Summarize: func(r *kgo.Record, err error) item { return item{r.Partition, r.Offset, err} }}
}

func mustReadPage(t *scanTopic, query scanQuery[item]) scanPage[item] {
	page, _ := readScanPage(context.Background(), t, query)
	return page
}

// drawLog fills a log and returns the offsets of its committed records.
func drawLog(t *rapid.T, l *fakeLog) (visible []int64) {
	for range rapid.IntRange(0, 12).Draw(t, "batches") {
		l.end += rapid.SampledFrom([]int64{0, 0, 1, 1e12}).Draw(t, "gap")
		kind := rapid.SampledFrom([]int16{0, snappy, transactional}).Draw(t, "kind")
		first := l.end
		offsets := l.add(kind, rapid.Int64Range(0, 9).Draw(t, "time"),
			rapid.IntRange(1, 8).Draw(t, "count"), rapid.IntRange(1, 3).Draw(t, "step"),
			make([]byte, rapid.SampledFrom([]int{0, 1, 9, 99, 40_000}).Draw(t, "size")))
		if kind == transactional {
			if l.add(marker, 0, 1, 1, nil); rapid.Bool().Draw(t, "abort") {
				l.aborted, offsets = append(l.aborted, [2]int64{first, l.end - 1}), nil
			}
		}
		if rapid.Bool().Draw(t, "empty batch") {
			l.add(0, 0, 0, 1, nil)
		}
		visible = append(visible, offsets...)
	}
	l.start = rapid.Int64Range(0, min(l.end, 20)).Draw(t, "start")
	return slices.DeleteFunc(visible, func(offset int64) bool { return offset < l.start })
}

func TestPagingHasNoGapsOrRepeats(t *testing.T) {
	suite.QuickChecks(t, 20)
	rapid.Check(t, func(t *rapid.T) {
		c := &fakeCluster{logs: make([]fakeLog, rapid.IntRange(1, 5).Draw(t, "partitions"))}
		every := rapid.Int64Range(1, 4).Draw(t, "match every")
		want, got := map[int32][]int64{}, map[int32][]int64{}
		for i := range c.logs {
			want[int32(i)] = slices.DeleteFunc(drawLog(t, &c.logs[i]),
				func(offset int64) bool { return offset%every != 0 })
		}
		topic := c.open()
		query := newest(topic, rapid.IntRange(1, 20).Draw(t, "limit"))
		query.Match = func(r *kgo.Record) bool { return r.Offset%every == 0 }
		if query.Backward = rapid.Bool().Draw(t, "backward"); !query.Backward {
			query.From, query.To = query.To, query.From
		}
		for n := 0; !slices.Equal(query.From, query.To); n++ {
			query.BytesMax = []int64{1, 500, 1 << 40}[n%3]
			page := mustReadPage(topic, query)
			for _, it := range page.Items {
				got[it.partition] = append(got[it.partition], it.offset)
			}
			next := page.Newer
			if query.Backward {
				next = page.Older
			}
			if slices.Equal(next, query.From) {
				t.Fatalf("no progress at %v: %v", next, topic.Err())
			}
			query.From, _ = topic.ParseCursor(topic.FormatCursor(next))
		}
		for p := range want {
			if query.Backward {
				slices.Reverse(got[p])
			}
			if !slices.Equal(got[p], want[p]) {
				t.Fatalf("partition %d: got %v, want %v", p, got[p], want[p])
			}
		}
	})
}

func TestLatestOfManyPartitionsTakesFewRequests(t *testing.T) {
	c := &fakeCluster{logs: make([]fakeLog, 1000)}
	for i := range 5000 {
		c.logs[i%1000].add(0, int64(i), 1, 1, nil)
	}
	topic := c.open()
	page := mustReadPage(topic, newest(topic, 50))
	if page.Items[0] != (item{999, 4, nil}) || page.Items[49] != (item{950, 4, nil}) ||
		c.fetches.Load() != 2 {
		t.Errorf("got %v in %d requests", page.Items, c.fetches.Load())
	}
}

func TestDenseRangeBeforeGapIsBisected(t *testing.T) {
	c := &fakeCluster{logs: make([]fakeLog, 1)}
	l, value := &c.logs[0], make([]byte, 1<<20)
	for range 200 {
		l.add(snappy, 0, 1, 1, value)
	}
	l.end = 1e9
	l.add(0, 0, 1, 1, nil)
	topic := c.open()
	page := mustReadPage(topic, newest(topic, 3))
	want := []item{{0, 1e9, nil}, {0, 199, nil}, {0, 198, nil}}
	if !slices.Equal(page.Items, want) || page.Bytes > 50<<20 {
		t.Errorf("got %v after %d bytes", page.Items, page.Bytes)
	}
}

func TestUnreadableBatchesAreReported(t *testing.T) {
	c := &fakeCluster{logs: make([]fakeLog, 1)}
	l := &c.logs[0]
	l.add(0, 0, 1, 1, nil)
	l.add(snappy, 0, 1, 1, make([]byte, decodedBatchBytesMax))
	l.add(0, 0, 3, 1, nil)
	l.batches[2][17]++ // corrupt the CRC
	topic := c.open()
	got := mustReadPage(topic, newest(topic, 9)).Items
	if len(got) != 3 || got[0].err == nil || !errors.Is(got[1].err, errBatchTooLarge) ||
		got[2].err != nil {
		t.Errorf("got %v", got)
	}
	err := topic.Each(t.Context(), topic.Start(), topic.End(), func(*kgo.Record) error { return nil })
	if !errors.Is(err, errBatchTooLarge) {
		t.Errorf("Each returned %v", err)
	}
}

func TestRetentionDuringScan(t *testing.T) {
	c := &fakeCluster{logs: make([]fakeLog, 1)}
	c.logs[0].add(0, 0, 10, 1, nil)
	paged, exported := c.open(), c.open()
	c.logs[0].start = 8
	if got := mustReadPage(paged, newest(paged, 50)).Items; len(got) != 2 || paged.Err() != nil {
		t.Errorf("got %v, %v", got, paged.Err())
	}
	err := exported.Each(t.Context(), exported.Start(), exported.End(), nil)
	if !errors.Is(err, errDeleted) {
		t.Errorf("Each returned %v", err)
	}
}

func TestOfflinePartitionKeepsItsPosition(t *testing.T) {
	c := &fakeCluster{logs: []fakeLog{{}, {offline: true}}}
	c.logs[0].add(0, 0, 3, 1, nil)
	topic := c.open()
	query := newest(topic, 50)
	query.From[1] = 42
	page := mustReadPage(topic, query)
	if len(page.Items) != 3 || !slices.Equal(page.Older, cursor{0, 42}) || topic.Err() == nil {
		t.Errorf("got %+v, %v", page, topic.Err())
	}
}

func TestPartitionWithoutEndOffsetIsReadable(t *testing.T) {
	c := &fakeCluster{logs: []fakeLog{{unconfirmed: true}, {unconfirmed: true}, {}}}
	c.logs[0].add(0, 0, 3, 1, nil)
	c.logs[2].add(0, 0, 2, 1, nil)
	topic := c.open()
	if page := mustReadPage(topic, newest(topic, 50)); len(page.Items) != 5 || topic.Err() != nil {
		t.Errorf("got %+v, %v", page, topic.Err())
	}
	for i, p := range topic.Partitions {
		if p.Unconfirmed != c.logs[i].unconfirmed {
			t.Errorf("partition %d: %+v", i, p)
		}
	}
}

func TestCancelStopsFetching(t *testing.T) {
	c := &fakeCluster{logs: make([]fakeLog, 1)}
	for range 100 {
		c.logs[0].add(0, 0, 1, 1, nil)
	}
	topic := c.open()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	query := newest(topic, 1)
	query.Match = func(*kgo.Record) bool { cancel(); return false }
	if _, err := readScanPage(ctx, topic, query); err == nil || c.fetches.Load() != 1 {
		t.Errorf("got %v after %d requests", err, c.fetches.Load())
	}
}

func TestInvalidCursors(t *testing.T) {
	topic := (&fakeCluster{logs: make([]fakeLog, 1)}).open()
	for _, text := range []string{"", "!", "AAAA_w", "BBBBAA", topic.FormatCursor(cursor{1, 2}),
		topic.FormatCursor(cursor{-2})} {
		if c, err := topic.ParseCursor(text); err == nil {
			t.Errorf("%q parsed as %v", text, c)
		}
	}
}
