package recording

import (
	"errors"

	"odradek/jepsen/history"
)

// scanRecordsMax bounds the memory of a final read. Polls read all but the end of a longer log.
const scanRecordsMax = 100_000

// ErrBehind means that a leader does not serve all of its log yet.
var ErrBehind = errors.New("the high watermark has not reached the end of the log")

// Page is one partition's part of a Fetch response.
type Page struct {
	Records []history.Record
	// Next is the offset after the last batch, or the fetch offset if there is none.
	Next int64
	// Start is the log start offset, and End the high watermark.
	Start, End int64
	// Unstable is the distance from the last stable offset to End, in a read_committed fetch.
	Unstable int64
}

// isLast reports whether a page ends the read of a log whose high watermark must reach end.
func (p Page) isLast(end int64) bool { return p.Next+p.Unstable >= max(end, p.End) }

// Result returns the completion of a read.
func (p Page) Result() history.Event {
	return history.Event{Records: p.Records, Start: Known(p.Start), End: Known(p.End)}
}

// FinalRead reads a partition from its log start offset to the high watermark, which must reach
// end. call names the process and the partition. fetch must read from the current leader, and the
// producers must have stopped. After an error, FinalRead may be repeated. With the isolation
// read_committed, it stops at the last stable offset.
func (r *Recorder) FinalRead(call history.Event, start, end int64,
	fetch func(offset int64) (Page, error)) error {
	next := start
	for end-next > scanRecordsMax {
		call.Offset = new(next)
		poll := r.Invoke(history.Poll, call)
		page, err := advance(next, end, fetch)
		if err != nil {
			poll.Fail(err.Error())
			return err
		}
		poll.OK(page.Result())
		next = page.Next
		start = max(start, page.Start)
		call.Offset = new(next)
		if page.isLast(end) {
			break
		}
	}
	scan := r.Invoke(history.Scan, call)
	var records []history.Record
	for {
		page, err := advance(next, end, fetch)
		if err != nil {
			scan.Fail(err.Error())
			return err
		}
		records = append(records, page.Records...)
		next = page.Next
		if page.isLast(end) {
			result := history.Event{Records: records, Start: &start, End: new(next + page.Unstable)}
			if call.Isolation == history.ReadCommitted {
				result.Stable = &next
			}
			scan.OK(result)
			return nil
		}
	}
}

// advance fetches a page, which must not be empty unless it is at the end.
func advance(offset, end int64, fetch func(int64) (Page, error)) (Page, error) {
	page, err := fetch(offset)
	if err == nil && page.Next <= offset && !page.isLast(end) {
		err = ErrBehind
	}
	return page, err
}
