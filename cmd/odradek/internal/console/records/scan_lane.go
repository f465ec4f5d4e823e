package records

import (
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// windowBytesMax is the number of bytes that a lane may decode before the other lanes get a turn.
	windowBytesMax = 4 << 20
	// windowGrowth is the factor by which windows and fetch sizes increase.
	windowGrowth = 4
)

type entry[T any] struct {
	offset, millis int64
	item           T
}

// lane scans one partition. Its frontier is the offset that the scan has reached, and its bound is
// the offset at which the scan ends. A log can only be read forwards, so a backward lane reads a
// window of offsets below its frontier and keeps the last matches:
//
//	bound          window.base      window.next      frontier
//	  |   unread        |      read      |    unread    |   in ready, or delivered
//
// Windows widen across compacted or non-matching ranges. If a window holds too much data, the lane
// abandons it and continues with the upper half of its unread part.
type lane[T any] struct {
	query     *scanQuery[T]
	index     int
	partition *scanPartition
	// Every match between scanQuery.From and frontier has been delivered or is in ready.
	frontier, bound int64
	ready           []entry[T] // in scan order
	readyMax        int
	fetchBytes      int
	turns           int

	window *window[T]
	width  int64 // of the next window, in offsets
	// [denseBase, denseEnd) is the range that the last abandoned window had read. nextFetch uses it to
	// narrow later windows.
	denseBase, denseEnd int64
}

type window[T any] struct {
	base, next int64
	bytes      int
	entries    []entry[T] // the last matches in [base, next)
}

func newLane[T any](query *scanQuery[T], index int, p *scanPartition) *lane[T] {
	lanes := len(query.From)
	readyMax := min(query.Limit, max(2, lookaheadItems/lanes))
	return &lane[T]{query: query, index: index, partition: p,
		frontier: p.clamp(query.From[index]), bound: p.clamp(query.To[index]),
		// Add 1 to the width in case the last offset is a transaction marker.
		readyMax: readyMax, width: int64(readyMax) + 1,
		fetchBytes: max(fetchBytesMin, fetchBytesMax/windowGrowth/lanes)}
}

// position returns the cursor offset that separates delivered records from the rest.
func (l *lane[T]) position() int64 {
	switch {
	case len(l.ready) == 0:
		return l.frontier
	case l.query.Backward:
		return l.ready[0].offset + 1
	}
	return l.ready[0].offset
}

func (l *lane[T]) needsFetch() bool {
	switch {
	case len(l.ready) > 0 || l.partition.Err != nil:
		return false
	case l.query.Backward:
		return l.frontier > l.floor()
	}
	return max(l.frontier, l.partition.Start) < l.bound
}

// floor is the lowest offset of a backward scan. Retention can raise it at any time.
func (l *lane[T]) floor() int64 { return max(l.bound, l.partition.Start) }

func (l *lane[T]) nextFetch() *fetch {
	offset := max(l.frontier, l.partition.Start)
	if l.query.Backward {
		if l.window == nil || l.window.next < l.floor() {
			if l.denseEnd > 0 && l.frontier >= l.denseEnd {
				l.width = min(l.width, max((l.frontier-l.denseEnd)/2, l.denseEnd-l.denseBase))
			}
			l.width = min(l.width, l.frontier-l.floor())
			l.window = &window[T]{base: l.frontier - l.width, next: l.frontier - l.width}
		}
		offset = l.window.next
	}
	return &fetch{partition: l.partition, offset: offset, bytesMax: l.fetchBytes}
}

// consume processes the result of nextFetch and returns the number of bytes decoded.
func (l *lane[T]) consume(batches iter.Seq[decodedBatch]) (bytes int) {
	add := l.addForward
	if l.query.Backward {
		add = l.addBackward
	}
	more := true
	for b := range batches {
		bytes += b.bytes
		if more = add(b); !more || bytes >= windowBytesMax {
			break
		}
	}
	if more && bytes < windowBytesMax {
		l.fetchBytes = min(l.fetchBytes*windowGrowth, fetchBytesMax)
	}
	// Lanes with fewer turns are fetched first. Do not count a turn while a window is open, so that
	// the lane can finish it: a partly read window is lost if the scan stops.
	if l.window == nil {
		l.turns++
	}
	if len(l.ready) > 0 {
		l.readyMax = min(l.readyMax*windowGrowth, l.query.Limit)
	}
	return bytes
}

// addForward processes a batch and reports whether the lane needs the next one.
func (l *lane[T]) addForward(b decodedBatch) bool {
	for _, r := range b.records {
		if r.Offset < max(l.frontier, l.partition.Start) || r.Offset >= l.bound || !l.match(b, r) {
			continue
		}
		if len(l.ready) == l.readyMax {
			l.frontier = r.Offset
			return false
		}
		l.ready = append(l.ready, l.entry(b, r))
	}
	l.frontier = min(max(l.frontier, b.end), l.bound)
	return l.frontier < l.bound
}

// addBackward processes a batch and reports whether the window needs the next one.
func (l *lane[T]) addBackward(b decodedBatch) bool {
	w := l.window
	// This is the window's first batch. Extend the window down to the batch's base offset, so that the
	// next window need not fetch the batch again.
	if w.bytes == 0 {
		w.base = max(min(w.base, b.base), l.floor())
		w.next = w.base
	}
	earlier := len(w.entries)
	for _, r := range slices.Backward(b.records) {
		if len(w.entries)-earlier == l.readyMax {
			break
		}
		if r.Offset >= w.next && r.Offset < l.frontier && l.match(b, r) {
			w.entries = append(w.entries, l.entry(b, r))
		}
	}
	slices.Reverse(w.entries[earlier:])
	w.entries = w.entries[max(0, len(w.entries)-l.readyMax):]
	w.next, w.bytes = max(w.next, b.end), w.bytes+b.bytes
	switch {
	case w.next >= l.frontier:
		l.closeWindow()
	case w.bytes >= windowBytesMax && l.frontier-w.next > w.next-w.base:
		l.denseBase, l.denseEnd, l.window = w.base, w.next, nil
		l.turns-- // an abandoned window does not count as a turn
	}
	return l.window != nil
}

func (l *lane[T]) closeWindow() {
	w := l.window
	if w.bytes < windowBytesMax/windowGrowth {
		l.width = max(l.width, l.width*windowGrowth) // max guards against overflow
	}
	if l.frontier = w.base; len(w.entries) == l.readyMax {
		// The window may have dropped earlier matches, so the next window must cover the offsets below
		// the oldest match kept.
		l.frontier = w.entries[0].offset
	}
	slices.Reverse(w.entries)
	l.ready, l.window = w.entries, nil
}

func (l *lane[T]) match(b decodedBatch, r *kgo.Record) bool {
	return b.err != nil || l.query.Match(r)
}

func (l *lane[T]) entry(b decodedBatch, r *kgo.Record) entry[T] {
	return entry[T]{r.Offset, r.Timestamp.UnixMilli(), l.query.Summarize(r, b.err)}
}
