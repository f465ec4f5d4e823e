package tiering

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// ErrPending means that remote records are not in the cache yet, or that the store is down. The
// partition's watchers are notified when another read is worthwhile.
var ErrPending = errors.New("the records are being read from remote storage")

// copiedBytesMax limits the records that a read copies instead of lending their file.
const copiedBytesMax = 256 << 10

// Query selects batches as the arguments of log.Log.Read do.
type Query struct {
	Offset, UpTo kafka.Offset
	BytesMax     int
	AtLeastOne   bool
}

// Records are whole batches of one remote segment.
type Records struct {
	// Range locates them. Its File stays open until the caller blocks, and longer if pinned. If it is
	// nil, Copied has the batches. The caller must not call the methods of Range.
	log.Range
	Copied []byte
	// Aborted are the aborted transactions that overlap the records, in the order of their markers.
	Aborted []remote.AbortedTransaction
}

// Read returns records below the local start offset, and reads ahead. It does not block. Any error
// other than ErrPending means that an object is lost or corrupt, or that access is denied.
func (m *Manager) Read(h *partitions.Hosted, q Query) (Records, error) {
	p := m.of(h)
	reader := p.readerAt(q, m.World.Loop.Now())
	b, r, err := p.read(q, reader)
	if b != nil {
		reader.record(b, &r)
		reader.readAhead()
	}
	if errors.Is(err, ErrPending) && !p.waiting {
		p.waiting = true
		m.cache.waiting = append(m.cache.waiting, p)
	}
	return r, err
}

// Unread keeps the records that Read has just returned for an offset, because they were not sent.
func (m *Manager) Unread(h *partitions.Hosted, offset kafka.Offset, bytes int64) {
	if b := m.of(h).find(offset); b != nil && b.reader != nil {
		b.readTo = max(b.readTo-bytes, 0)
		b.reader.claim(b)
	}
}

// read is Read without claims and read-ahead, for a reader or nil. It also returns the block, if
// there is one.
func (p *partition) read(q Query, reader *reader) (*block, Records, error) {
	c := &p.manager.cache
	now := p.manager.World.Loop.Now()
	b := p.find(q.Offset)
	if b == nil {
		b = c.request(p, q.Offset, reader)
	}
	switch {
	case b == nil:
		return nil, Records{}, ErrPending
	case b.loading || remote.IsOutage(b.err):
		b.demand(now)
		return b, Records{}, ErrPending
	case b.err != nil:
		return b, Records{}, b.err
	}
	r, err := b.read(q)
	if errors.Is(err, env.ErrCold) {
		b.loading = true
		p.manager.World.Loop.Spawn("reload a remote block", b.reload)
		return b, Records{}, ErrPending
	} else if err != nil {
		c.drop(b)
		return p.read(q, reader)
	}
	b.usedAt = now
	if r.Length > 0 {
		b.readTo = int64(r.Position) + r.Length
	}
	return b, r, nil
}

// read locates batches in a loaded block. It fails with env.ErrCold if they are only on the disk.
func (b *block) read(q Query) (r Records, err error) {
	first, firstEnd, err := b.seek(func(at boundary) bool { return at.offset <= q.Offset },
		func(end boundary) bool { return end.offset <= q.Offset })
	if err != nil {
		return r, err
	}
	lent := b.file != nil && b.partition.manager.cache.mayLend(b)
	if !lent {
		q.BytesMax = min(q.BytesMax, copiedBytesMax)
	}
	fits := func(end boundary) bool {
		return end.position-first.position <= int64(q.BytesMax) && end.offset <= q.UpTo
	}
	last := firstEnd
	if fits(firstEnd) {
		last, _, err = b.seek(fits, fits)
	} else if !q.AtLeastOne || firstEnd.offset > q.UpTo {
		return Records{Range: log.Range{BaseOffset: q.Offset, NextOffset: q.Offset}}, nil
	}
	if err != nil {
		return r, err
	}
	r.Range = log.Range{Position: kafka.Position(first.position), BaseOffset: first.offset,
		Length: last.position - first.position, NextOffset: min(last.offset, q.UpTo), SegmentEnd: b.end}
	for _, a := range b.aborted {
		if a.FirstOffset < r.NextOffset && a.LastOffset >= q.Offset {
			r.Aborted = append(r.Aborted, a)
		}
	}
	if !lent {
		if r.Copied, err = b.bytes(r.Position, r.Length); b.file == nil {
			r.Copied = slices.Clone(r.Copied) // a stalled response must not hold the whole block
		}
	} else if r.File = b.file; !b.file.Resident(r.Position, r.Length) {
		err = env.ErrCold
	}
	return r, err
}

// seek returns the start and the end of the first batch whose end does not pass. If all do, it
// returns the block's end twice. The search begins at the last index entry that passes indexed.
func (b *block) seek(indexed, passes func(boundary) bool) (start, end boundary, _ error) {
	i := sort.Search(len(b.index), func(i int) bool { return !indexed(b.index[i]) })
	start = b.index[max(i-1, 0)]
	from := start.position
	window, err := b.bytes(kafka.Position(from), min(indexInterval+batch.HeaderSize, b.size-from))
	if err != nil {
		return start, end, err
	}
	for start.position < b.size {
		if i < len(b.index) && i > 0 && start.position == b.index[i].position {
			// The batch at the next entry passes only if compaction has left a gap before it.
			return b.seekFrom(i, passes)
		}
		header := batch.Batch(window[min(start.position-from, int64(len(window))):])
		if len(header) < batch.HeaderSize || header.SizeInHeader() < batch.HeaderSize ||
			header.SizeInHeader() > b.size-start.position {
			return start, end, fmt.Errorf("%w: invalid batch header in the cache", log.ErrCorrupt)
		}
		start.offset = header.BaseOffset()
		if end = (boundary{header.NextOffset(), start.position + header.SizeInHeader()}); !passes(end) {
			return start, end, nil
		}
		start = end
	}
	return start, start, nil
}

// seekFrom continues a seek at an entry of the index.
func (b *block) seekFrom(i int, passes func(boundary) bool) (start, end boundary, _ error) {
	return b.seek(func(at boundary) bool { return at.position <= b.index[i].position }, passes)
}

// bytes returns part of the block without blocking.
func (b *block) bytes(position kafka.Position, length int64) ([]byte, error) {
	if b.file == nil {
		return b.data[position:][:length], nil
	}
	data := make([]byte, length)
	n, err := b.file.ReadNow(data, position)
	if err == nil && int64(n) < length {
		err = fmt.Errorf("%w: a cached segment is too short", log.ErrCorrupt)
	}
	return data, err
}

// ReadBytes returns a copy of at least one batch, starting with the one that has a remote offset.
// It blocks until the deadline at most, and then fails with task.ErrDeadline. It fails with
// log.ErrOutOfRange if the offset is deleted.
func (m *Manager) ReadBytes(t *task.Task, h *partitions.Hosted, offset kafka.Offset, bytesMax int,
	deadline kafka.Instant) (Records, error) {
	p := m.of(h)
	q := Query{Offset: offset, UpTo: noLimit, BytesMax: bytesMax, AtLeastOne: true}
	return p.readBytes(t, q, p.readerAt(q, t.Now()), deadline)
}

// readBytes is ReadBytes for a reader, or for nil, which downloads one chunk at a time.
func (p *partition) readBytes(t *task.Task, q Query, reader *reader, deadline kafka.Instant) (
	Records, error) {
	for !p.Retired && !p.manager.Stopping {
		if q.Offset < p.Log.LogStartOffset() {
			return Records{}, log.ErrOutOfRange
		}
		b, r, err := p.read(q, reader)
		if b != nil && reader != nil {
			reader.record(b, &r)
		} else if err == nil && b.unread() > 0 {
			b.claimedUntil = max(b.claimedUntil, t.Now().Plus(rereadTime))
		}
		if err == nil && r.File != nil {
			if r.Copied, err = appendRange(t, nil, &r.Range); err != nil {
				p.manager.cache.drop(b)
			}
			r.File = nil
			return r, err
		} else if !errors.Is(err, ErrPending) {
			return r, err
		} else if t.Now() >= deadline {
			return Records{}, task.ErrDeadline
		}
		if b == nil {
			t.SleepUntil(min(deadline, t.Now().Plus(retryPauseMin)))
		} else {
			b.await(t, deadline)
		}
	}
	return Records{}, log.ErrClosed
}

// await waits for a change of the block, which meanwhile has the highest priority.
func (b *block) await(t *task.Task, deadline kafka.Instant) {
	c := &b.partition.manager.cache
	b.awaited++
	defer func() { // also if the task is cancelled
		b.awaited--
		c.changed.Notify()
	}()
	_ = b.changed.Wait(t, deadline, "a download from the object store") // the caller checks the time
}

// withManifest calls use with a manifest that has an offset. If an object is missing, or the
// manifest is of another history, it tries again with the current one. It fails with errChanged if
// the offset has been deleted or the log has changed.
func (p *partition) withManifest(t *task.Task, offset kafka.Offset,
	use func(*remote.Manifest) error) error {
	var missing error
	for m, fresh := p.seen, false; ; fresh = true {
		covers := m != nil && m.Start <= offset && offset < m.End
		if covers {
			if missing = p.checkHistory(t, m); missing == nil {
				missing = use(m)
			}
			if !errors.Is(missing, env.ErrNotExist) && !errors.Is(missing, errDiverged) {
				return missing
			}
		} else if m != nil {
			p.followStart(m)
		}
		if offset < p.Log.LogStartOffset() {
			return errChanged
		} else if fresh {
			return cmp.Or(missing, p.uncovered(m))
		}
		var err error
		if m, err = p.refresh(t); err != nil {
			return err
		}
	}
}

// refresh returns a manifest that was current during the call. Concurrent readers share requests.
func (p *partition) refresh(t *task.Task) (*remote.Manifest, error) {
	const reason = "a manifest from the object store"
	if p.reading != nil { // that request may predate the change that the caller has noticed
		if _, err := p.reading.Await(t, kafka.Never, reason); err != nil {
			return nil, err
		}
	}
	if p.reading != nil {
		return p.reading.Await(t, kafka.Never, reason)
	}
	reading := new(task.Future[*remote.Manifest])
	p.reading = reading
	m, err := p.readManifest(t)
	p.reading = nil
	reading.Resolve(m, err)
	return m, err
}
