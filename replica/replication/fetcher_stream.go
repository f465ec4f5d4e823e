package replication

import (
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// A follower appends the batches of a large response as they arrive, so the journal flushes one
// part while the next is in transit:
//
//	network   | part 1 | part 2 | part 3 |         | next Fetch
//	disk               | flush 1| flush 2| flush 3 |
//
// The next Fetch still waits for the last flush, so this is safe with any leader. Only valid
// batches that directly continue a log are appended early. Gaps, errors and anything that has to
// wait are left to applyResponse. If the connection breaks, the log keeps a prefix of the response.

// streamStepBytes is how much must arrive between early appends. Smaller steps would add flushes
// that cost more than the overlap saves.
const streamStepBytes = 1 << 20

// responseStream is the progress of an arriving response.
type responseStream struct {
	// firstByte is when the response began to arrive, or Never.
	firstByte kafka.Instant
	// handled is the length of the body at the last step, and handledAt the time of that step.
	handled   int
	handledAt kafka.Instant
	// flushTime is how long the previous response took to append and flush once it was complete.
	flushTime time.Duration
	scanner   responseScanner
	// appended has an element for each partition that the scanner has found.
	appended []earlyAppend
}

// earlyAppend is the part of a partition's records that was appended before the response was
// complete.
type earlyAppend struct {
	bytes   int
	offsets kafka.Offset
}

func (r *responseStream) reset() {
	*r = responseStream{firstByte: kafka.Never, appended: r.appended[:0], flushTime: r.flushTime}
}

// appendedOf returns the early append of the response's nth partition.
func (r *responseStream) appendedOf(n int) earlyAppend {
	if n >= len(r.appended) {
		return earlyAppend{}
	}
	return r.appended[n]
}

// receive appends the new batches in the prefix of a response.
func (f *fetcher) receive(body []byte) {
	if !f.inFlight {
		return // the response is to baseAt's request, not the fetch loop's
	}
	r, world := &f.stream, f.manager.World
	r.firstByte = min(r.firstByte, world.Loop.Now())
	step := world.Limit("bytes of a streamed append", 1, streamStepBytes)
	// Take at most one step per flushTime: if the network is faster than the disk, one flush per
	// response is fastest. When the simulator lowers the step size, the interval shrinks in
	// proportion.
	interval := r.flushTime / time.Duration(streamStepBytes/step)
	if len(body)-r.handled < step || world.Loop.Now().Since(max(r.firstByte, r.handledAt)) < interval {
		return
	}
	r.handled, r.handledAt = len(body), world.Loop.Now()
	for at := &r.scanner; ; r.appended = append(r.appended, earlyAppend{}) {
		if at.to > at.from && at.code == kafka.None {
			item := fetched{fetcher: f, hosted: f.partition(at.id),
				requested: f.session.responded(at.id), early: r.appended[at.found-1]}
			if item.hosted != nil && item.requested != nil {
				item.appendEarly(body[at.from:min(at.to, len(body))], at.to <= len(body))
				r.appended[at.found-1] = item.early
			}
		}
		if !at.next(body) {
			return
		}
	}
}

// appendEarly appends as many of a partition's records as it can without waiting. f.response is not
// set yet. complete is set if all of the partition's records have arrived. Until then, a batch is
// appended only once the next batch's header has arrived, because checkBatch needs it.
func (f *fetched) appendEarly(records []byte, complete bool) {
	h, m := f.hosted, f.fetcher.manager
	if !f.continuesLog() || h.savesSpace() || h.fetchOffset() != h.Log.LogEndOffset() {
		return
	}
	for {
		b, more, err := batch.Next(records[f.early.bytes:])
		if err != nil || !complete && len(more) < batch.HeaderSize ||
			b.BaseOffset() != h.Log.LogEndOffset() || h.Log.Ready(len(b)) != nil ||
			h.Dir.Logs.Busy() || f.checkBatch(b, more) != nil || !f.isAdmitted(b) {
			return
		}
		if err := h.Log.AppendFetched(b); err != nil {
			if h.Log.Failed() != nil {
				m.applyFailed(h, err)
			}
			return
		}
		m.World.Trace.Sometimes("a follower appends from an incomplete response", true)
		f.early = earlyAppend{f.early.bytes + len(b), b.NextOffset() - f.requested.offset}
	}
}
