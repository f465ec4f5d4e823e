package window

import (
	"bytes"
	"cmp"

	"odradek/streams/internal/store"
)

// Query reads the retained, committed windows of one partition, page by page. If Key is set, the
// windows are ordered by end time.
type Query struct {
	Spec     Spec
	Key      []byte // nil selects all keys
	Interval Window // selects the windows that overlap it; End is inclusive
	// A page ends once it has inspected PageEntriesMax entries, or holds PageBytesMax bytes.
	PageEntriesMax, PageBytesMax int

	Page   []Result // the current page, copied from the store
	Done   bool     // Page is the last page
	resume []byte   // the store key at which the next page starts
}

// Next reads the next page, which may be empty.
func (q *Query) Next(committed store.Committed) error {
	q.Page, q.Done = q.Page[:0], true
	p := &pageReader{Query: q, committed: committed, startMax: min(q.Interval.End, never)}
	p.view = view{spec: q.Spec, from: p}
	p.fail(p.load(p, &p.low, q.Spec.Kind))
	first := min(max(q.Interval.Start, 0), never)
	if q.Spec.Kind != Session {
		first = q.Spec.reachingFrom(first) // start of the first window that overlaps Interval
	}
	p.indexMin = max(first, q.Spec.retainedFrom(p.observed), 0)
	switch {
	case p.err != nil || q.Interval.End < q.Interval.Start:
	case q.Key == nil:
		p.readAll()
	case q.Spec.Kind == Hopping:
		p.readHopping()
	case q.Spec.Kind == Sliding:
		p.readSliding()
	default:
		p.readSessions()
	}
	return p.err
}

// pageReader fills one page, and keeps the first error.
type pageReader struct {
	*Query
	progress
	view               view
	committed          store.Committed
	low, high          keyBuffer
	indexMin, startMax int64
	entries, bytes     int
	err                error
}

func (p *pageReader) readAll() {
	first, end := p.indexMin, p.startMax+1
	if p.Spec.Kind == Session {
		first, end = p.expired[0], never // a session may be indexed under an earlier end
	}
	from, to := p.low.byTime(spaceByTime, first, nil), p.high.byTime(spaceByTime, end, nil)
	p.scan(from, to, func(indexKey, value []byte, time int64) bool {
		return p.offer(p.view.resolve(indexKey, value, time))
	})
}

// readHopping seeks to each stored window start in turn, and looks up the key in that window.
func (p *pageReader) readHopping() {
	to := p.high.byTime(spaceByTime, p.startMax+1, nil)
	for start, found := p.indexMin, true; found; start++ {
		found = false
		p.scan(p.low.byTime(spaceByTime, start, nil), to, func(storeKey, _ []byte, _ int64) bool {
			start, _ = parseByTime(storeKey)
			found = p.offer(p.view.get(p.Key, p.Spec.startingAt(start)))
			return false
		})
	}
}

func (p *pageReader) readSliding() {
	from, to := p.low.byKey(p.Key, p.indexMin), p.high.byKey(p.Key, p.startMax+1)
	p.scan(from, to, func(storeKey, value []byte, time int64) bool {
		return p.offer(Result{p.Spec.startingAt(lastTime(storeKey)), p.Key, value, time})
	})
}

func (p *pageReader) readSessions() {
	from, to := p.low.byKey(p.Key, p.indexMin), p.high.byKey(p.Key, never)
	p.scan(from, to, func(storeKey, value []byte, time int64) bool {
		return p.offer(Result{parseSession(storeKey), p.Key, value, time})
	})
	if p.Done {
		n := p.view.newest(p.Key)
		p.offer(Result{n.Window, p.Key, n.value, n.End})
	}
}

// scan visits the part of a range that belongs to the page.
func (p *pageReader) scan(from, to []byte, visit store.Visitor) {
	if bytes.Compare(from, p.resume) < 0 {
		from = p.resume
	}
	if bytes.Compare(from, to) >= 0 {
		return
	}
	p.fail(p.committed.Range(from, to, func(key, value []byte, time int64) bool {
		if p.entries++; p.entries > p.PageEntriesMax || p.bytes >= p.PageBytesMax {
			p.resume, p.Done = bytes.Clone(key), false
			return false
		}
		return visit(key, value, time)
	}))
}

// offer adds r to the page if it matches, and reports whether to continue.
func (p *pageReader) offer(r Result) bool {
	indexTime := r.Start
	if p.Spec.Kind == Session {
		indexTime = r.End
	}
	if r.Value != nil && indexTime >= p.indexMin && r.Start <= p.startMax {
		p.Page = append(p.Page, Result{r.Window, bytes.Clone(r.Key), bytes.Clone(r.Value), r.Time})
		p.bytes += len(r.Key) + len(r.Value)
	}
	return p.err == nil
}

// Get implements reader.
func (p *pageReader) Get(key []byte) (value []byte, time int64, found bool) {
	value, time, found, err := p.committed.Get(key)
	p.fail(err)
	return value, time, found
}

func (p *pageReader) fail(err error) { p.err = cmp.Or(p.err, err) }
