package share

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/sharepartition"
	"odradek/core/task"
	"odradek/replica/tiering"
)

const (
	// partitionBytesMax limits the records of one partition in a response, and so the work of one
	// acquisition. It is the default of max.partition.fetch.bytes, which ShareFetch lacks.
	partitionBytesMax = 1 << 20
	// copiedBytesMax limits the size of a response whose records are copied; see log.Range.Lend.
	copiedBytesMax = 1 << 20
	// verifyInterval bounds how often redeliveries verify their records.
	verifyInterval = 50 * time.Millisecond
)

// query selects the batches for an acquisition.
type query struct {
	sharepartition.Wanted
	upTo                  kafka.Offset
	bytesMax              int
	atLeastOne, committed bool
}

// acquire locks records for a fetch. It blocks only to read from disk or to verify.
func (p *partition) acquire(t *task.Task, f *fetch, o *outcome) {
	p.refresh()
	wanted, ok := p.state.Next(f.limits.RecordsMax)
	q := query{Wanted: wanted, upTo: p.fetchLimit(), atLeastOne: !f.hasRecords,
		bytesMax: int(min(f.bytesLeft, partitionBytesMax)), committed: p.config.ReadCommitted}
	if !ok || q.First >= q.upTo {
		p.settle()
		return
	}
	h, found := p.handler, &p.handler.scan
	remote := q.First >= p.hosted.Log.LogStartOffset() && q.First < p.hosted.Log.LocalStartOffset()
	if remote && !p.readRemote(found, &q, o) {
		p.settle()
		return
	}
	cached := remote || p.readCached(found, &q)
	if h.World.Trace.Sometimes("a share fetch reads from disk or verifies", !cached); !cached {
		found = new(scan)
		defer found.unpin()
		err := p.readCold(t, found, &q)
		if p.isClosed() {
			return
		}
		if err != nil {
			// The next refresh skips records that were deleted or compacted during the read.
			if !errors.Is(err, log.ErrOutOfRange) && !errors.Is(err, log.ErrInterrupted) &&
				!errors.Is(err, log.ErrOffloaded) {
				h.Replication.ReportVerified(p.hosted, q.First, q.First+1, err)
				o.code = kafka.ErrKafkaStorageError
			}
			p.settle()
			return
		}
	}
	p.stalled = len(found.batches) == 0 && q.atLeastOne
	o.acquired = p.state.Acquire(o.acquired, t.Now(), f.limits, q.First, found.batches)
	if n := len(o.acquired); n > 0 {
		o.records = found.chunk(o.acquired[0].First, o.acquired[n-1].End)
		if o.records.File != nil {
			o.records.File.Pin()
		} else {
			f.bytesLeft = min(f.bytesLeft, copiedBytesMax)
		}
		f.hasRecords, f.bytesLeft = true, f.bytesLeft-o.records.Length
		p.trace("share records acquired", int64(o.acquired[0].First))
	}
	for _, r := range o.acquired {
		f.limits.RecordsMax -= r.Len()
		if h.counters.delivered += r.Len(); r.Deliveries > 1 {
			h.counters.redelivered += r.Len()
		}
	}
	p.settle()
}

// readCached finds the batches without blocking. It returns false if that needs readCold.
func (p *partition) readCached(found *scan, q *query) bool {
	l := p.hosted.Log
	records, err := l.Read(q.First, q.upTo, q.bytesMax, q.atLeastOne)
	if err != nil || !records.Lend() || found.read(nil, l, records, q) != nil {
		return false
	}
	if len(found.batches) == 0 {
		return true
	}
	end := found.batches[len(found.batches)-1].End
	sent, now := found.chunk(q.First, end), p.handler.World.Loop.Now()
	return records.Resident(sent.Position, sent.Length, now) && !p.mustVerify(found, q, end)
}

// readRemote finds the batches in the cache of remote storage. It returns false if they are not
// there yet, or after it has set an error.
func (p *partition) readRemote(found *scan, q *query, o *outcome) bool {
	r, err := p.handler.Tiering.Read(p.hosted, tiering.Query{Offset: q.First, UpTo: q.upTo,
		BytesMax: q.bytesMax, AtLeastOne: q.atLeastOne})
	if err == nil {
		err = found.readRemote(&r, q)
	}
	if p.stalled = errors.Is(err, tiering.ErrPending); err != nil && !p.stalled &&
		!errors.Is(err, env.ErrCold) { // the next read notices that too, and reloads the block
		o.code = kafka.ErrKafkaStorageError
	}
	return err == nil
}

// mustVerify reports whether to check the batches for corruption first. As in Fetch, it checks
// what may have come from disk. It also checks redeliveries and gaps in the offsets, because
// corruption can cause both.
func (p *partition) mustVerify(found *scan, q *query, end kafka.Offset) bool {
	if !p.handler.Scrubber.VerifiesReads() {
		return false
	}
	now := p.handler.World.Loop.Now()
	if q.Retry && now >= p.verifyAt {
		p.verifyAt = now.Plus(verifyInterval)
		return true
	}
	if p.hosted.Log.NoteRead(q.First, end, now) {
		return true
	}
	if found.hasGaps {
		q.bytesMax = int(found.chunk(q.First, end).Length)
	}
	return found.hasGaps
}

// readCold verifies the batches and loads them into the page cache, or copies them if the response
// may not hold their file. It pins the file.
func (p *partition) readCold(t *task.Task, found *scan, q *query) error {
	records, _, err := p.handler.Replication.ReadChecked(t, p.hosted, q.First, q.upTo, q.bytesMax,
		q.atLeastOne, nil)
	if err != nil || records.Length == 0 {
		return err
	}
	found.file = records.File
	found.file.Pin()
	var copied []byte
	if records.Lend() {
		err = records.Load(t)
	} else if copied, err = records.ReadAll(t); err == nil && int64(len(copied)) < records.Length {
		err = fmt.Errorf("%w: %s is too short", log.ErrCorrupt, records.File.Name())
	}
	if err == nil {
		err = found.read(t, p.hosted.Log, records, q)
	}
	found.copied = copied
	return err
}

// availableBytes returns the number of log bytes from the next deliverable record onwards. If more
// than enough bytes are available, or if waiting would not help, it returns enough.
func (p *partition) availableBytes(enough int64) int64 {
	next, ok := p.state.Next(1)
	if !ok || next.First >= p.fetchLimit() {
		return 0
	}
	records, err := p.hosted.Log.Read(next.First, p.fetchLimit(), int(enough), true)
	if err != nil || records.NextOffset < p.fetchLimit() {
		return enough
	}
	return records.Length
}
