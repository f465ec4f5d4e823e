package records

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
)

const (
	pageRecords = 50
	// tailRecords is the most records that one poll of a live tail returns. If more have arrived, the
	// older ones are skipped.
	tailRecords = 100
	// pageBytesMax limits the bytes decoded for a page, and stepBytesMax those for a step, which is
	// one request of a search or a live tail.
	pageBytesMax = 256 << 20
	stepBytesMax = 64 << 20
	// The time budget of a page or a step is the request's timeout divided by these values: by default
	// 2.5 s and 0.5 s.
	pageTimeDivisor = 4
	stepTimeDivisor = 20

	keyPreviewBytes   = 100
	valuePreviewBytes = 240
)

// listing is the data of list.html.
type listing struct {
	*selection
	PartitionCount int
	Rows           []row
	Failures       []error
	Notes          []string
	// Blocked and Undecoded explain why keys or values with a schema appear as stored.
	Blocked, Undecoded error
	SuggestRegistry    bool
	// Previous and Next are the URLs of the adjacent pages in display order, if there are any.
	First, Previous, Next string
	// Tail is the URL for the next poll of a live tail. It is set only if the page has the newest
	// records. Live is the URL that starts a live tail.
	Tail, Live            string
	ExportAll, ExportPage string
	// Total counts the offsets in the selected partitions, Scanned those covered by this page,
	// Remaining those after this page, and Skipped those that a live tail skipped.
	Total, Scanned, Remaining, Skipped int64
	Bytes                              int64
}

// row summarizes a record in bounded memory.
type row struct {
	Partition      int32
	Offset, Millis int64
	URL            string
	Key, Value     shownField
	// Header is the header that matches the search.
	Header *Field
	Sought bool
	Err    error
}

func (b *browser) list(r *web.Request) error {
	s, err := b.parseSelection(r)
	l := &listing{selection: s, First: s.link(r, ""),
		Live: s.link(r, "", "from", "", "offset", "", "time", "", "tz", "", "live", "1")}
	if err == nil {
		err = b.load(r, l)
	}
	// For invalid input, a missing topic permission or a failed registry, still render the page, so
	// that the user keeps the form and the other tabs.
	if err != nil && web.Explain(err).Status != http.StatusBadRequest &&
		!errors.Is(err, kerr.TopicAuthorizationFailed) &&
		(s.schemas == nil || err != s.schemas.blocked) {
		return err
	}
	return r.Render(web.Page{Template: "list.html", Title: r.Name("topic"), Data: l, Err: err,
		Assets: []string{"records/records.css", "records/list.js"}})
}

func (b *browser) load(r *web.Request, l *listing) error {
	topic, err := openTopic(r, l.Partition, l.Committed)
	if err != nil {
		return err
	}
	l.PartitionCount = topic.PartitionCount
	query, err := l.query(r, topic)
	if err != nil {
		return err
	}
	if err := b.readers.acquire(r); err != nil {
		return err
	}
	defer b.readers.release()
	ctx, stop := context.WithCancel(r.Context())
	defer stop()
	// A search must not advance past records that it could not decode.
	query.Match = func(record *kgo.Record) bool {
		matches := l.match(record)
		if l.Searching() && l.schemas.blocked != nil {
			stop()
		}
		return matches
	}
	page, err := readScanPage(ctx, topic, query)
	if l.Searching() && l.schemas.blocked != nil {
		return l.schemas.blocked
	}
	if err != nil {
		return web.Wrap("read topic "+topic.Name, err)
	}
	if err := topic.Err(); errors.Is(err, kerr.TopicAuthorizationFailed) {
		return web.Wrap("read topic "+topic.Name, err)
	}
	if l.Rows = page.Items; query.Backward != (l.From == "") {
		slices.Reverse(l.Rows)
	}
	l.Total, l.Bytes = distance(topic.Start(), topic.End()), page.Bytes
	l.Failures, l.Blocked, l.Undecoded = partitionFailures(topic), l.schemas.blocked, l.schemas.failed
	l.SuggestRegistry = l.schemas.wanted
	if r.Field("since") != "" {
		l.advanceTail(r, topic, query.To, page)
	} else {
		l.addLinks(r, topic, page)
		l.addNotes(r, topic, page.OverBudget)
	}
	return nil
}

// query builds the scan for the request. The scan's position comes from the URL parameter "before"
// or "after" in a page link, or "since" in a live tail.
func (s *selection) query(r *web.Request, topic *scanTopic) (q scanQuery[row], err error) {
	q = scanQuery[row]{Limit: pageRecords, Summarize: s.summarize,
		BytesMax: pageBytesMax, Duration: r.Timeout() / pageTimeDivisor}
	if s.Searching() || r.Field("since") != "" {
		q.BytesMax, q.Duration = stepBytesMax, r.Timeout()/stepTimeDivisor
	}
	switch {
	case r.Field("since") != "":
		q.Backward, q.From, q.Limit = true, topic.End(), tailRecords
		q.To, err = s.cursor(r, topic, "since")
	case r.Field("before") != "" || s.From == "" && r.Field("after") == "":
		q.Backward, q.To = true, topic.Start()
		q.From, err = s.cursor(r, topic, "before")
	default:
		q.To = topic.End()
		q.From, err = s.cursor(r, topic, "after")
	}
	return q, err
}

func (s *selection) summarize(record *kgo.Record, err error) row {
	out := row{Partition: record.Partition, Offset: record.Offset, Err: err,
		Millis: record.Timestamp.UnixMilli(),
		Sought: s.From == "offset" && record.Offset == s.offset,
		URL:    withQuery(recordPath(record), "key", string(s.key), "value", string(s.value))}
	out.Key, out.Value = s.fields(record, s.preview)
	if header := s.matchingHeader(record); header != nil {
		out.Header = new(displayPreview(header, FormatText, valuePreviewBytes, s.search))
	}
	return out
}

func (s *selection) preview(part string, data []byte, as DisplayFormat) Field {
	bytesMax := valuePreviewBytes
	if part == "key" && !s.Internal {
		bytesMax = keyPreviewBytes
	}
	return displayPreview(data, as, bytesMax, s.searchIn(part))
}

func (l *listing) addLinks(r *web.Request, topic *scanTopic, page scanPage[row]) {
	older, newer := topic.FormatCursor(page.Older), topic.FormatCursor(page.Newer)
	before, after := distance(topic.Start(), page.Older), distance(page.Newer, topic.End())
	if before > 0 {
		l.Previous = l.link(r, "", "before", older)
	}
	if after > 0 {
		l.Next = l.link(r, "", "after", newer)
	}
	l.Scanned, l.Remaining = distance(page.Older, page.Newer), after
	if l.From == "" {
		l.Previous, l.Next, l.Remaining = l.Next, l.Previous, before
		if after == 0 {
			l.Tail = l.link(r, "", "since", newer)
		}
	}
	l.ExportAll = l.link(r, "/export", "scope", "all")
	l.ExportPage = l.link(r, "/export", "scope", "page", "after", older, "before", newer)
}

// advanceTail moves a live tail to the end of each partition. A partition that could not be read
// keeps its position.
func (l *listing) advanceTail(
	r *web.Request, topic *scanTopic, since cursor, page scanPage[row],
) {
	for i, p := range topic.Partitions {
		if p.Err != nil && page.Older[i] == page.Newer[i] {
			page.Older[i], page.Newer[i] = since[i], since[i]
		}
	}
	l.Skipped = distance(since, page.Older)
	l.Tail = l.link(r, "", "since", topic.FormatCursor(page.Newer))
}
