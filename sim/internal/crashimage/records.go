package crashimage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sort"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

const readBytesMax = 1 << 20

// contents is what a consumer can read from a range of a recovered log.
type contents struct {
	// start is the first offset of the range. It may be inside the first batch.
	start   kafka.Offset
	batches []batch.Batch
	aborted []log.AbortedTransaction
}

// verifyRecords reads a recovered log up to end, and compares it with what was appended.
func (t *trial) verifyRecords(p *logGuarantee, r *recovered, end kafka.Offset) error {
	l := r.log
	start := l.LocalStartOffset()
	if start >= end {
		return nil
	}
	want := p.batches[p.indexOf(start):p.indexOf(end)]
	if len(want) == 0 {
		return nil
	}
	c := t.node.checker
	var got contents
	var err error
	from := max(start, want[0].BaseOffset())
	read := func(on *task.Task) {
		got, err = c.read(on, l, from, end)
		if errors.Is(err, env.ErrClosed) { // a resumed move has switched directories during the read
			got, err = c.read(on, l, from, end)
		}
	}
	if !t.onShard(r.shard, read) {
		return t.whyStuck()
	}
	t.work += batchWork * int64(len(want))
	if l.LocalStartOffset() > start { // a metadata snapshot or retention has deleted some
		return t.verifyRecords(p, r, end)
	}
	if err != nil {
		return t.reported(p.log.Dir(), err)
	}
	return got.verify(want, t.rewrittenEnd(p, l), &c.codecs)
}

// rewrittenEnd returns the offset below which compaction may have changed a recovered log.
//
// A pass whose key map fills up ends inside a segment, but it removes aborted records and gives
// markers a delete horizon in all of that segment. Only the active segment is sure to be unchanged.
func (t *trial) rewrittenEnd(p *logGuarantee, l *log.Log) kafka.Offset {
	end := max(p.compactedTo(), l.CompactedEndOffset())
	if t.interrupted != nil && t.interrupted.logs[p.id].isOnline() {
		end = max(end, t.interrupted.logs[p.id].log.CompactedEndOffset())
	}
	if end <= 0 {
		return 0
	}
	rest := sort.Search(int(l.LogEndOffset()-end), func(i int) bool {
		closed, _ := l.ClosedAfter(end + kafka.Offset(i))
		return closed == 0
	})
	return end + kafka.Offset(rest)
}

// read returns the offsets [from, end) of a log. The result is valid until the next call.
func (c *Checker) read(on *task.Task, l *log.Log, from, end kafka.Offset) (contents, error) {
	got := contents{start: from}
	var err error
	if got.aborted, err = l.AbortedTransactions(on, nil, from, end); err != nil {
		return got, fmt.Errorf("read the aborted transactions: %w", err)
	}
	c.buffer = c.buffer[:0]
	for offset := from; offset < end; {
		r, err := l.ReadCold(on, offset, end, readBytesMax, true)
		if err == nil && r.Length == 0 {
			break
		}
		if err == nil {
			err = c.appendRange(on, r)
		}
		if err != nil {
			return got, fmt.Errorf("read offset %d: %w", offset, err)
		}
		offset = r.NextOffset
	}
	for rest := c.buffer; len(rest) > 0; {
		var b batch.Batch
		if b, rest, err = batch.Next(rest); err != nil {
			return got, fmt.Errorf("read batch %d after offset %d: %w", len(got.batches), from, err)
		}
		got.batches = append(got.batches, b)
	}
	return got, nil
}

func (c *Checker) appendRange(on *task.Task, r log.Range) error {
	r.File.Pin()
	defer r.File.Unpin()
	at := len(c.buffer)
	c.buffer = slices.Grow(c.buffer, int(r.Length))
	n, err := r.File.ReadAt(on, c.buffer[at:at+int(r.Length)], r.Position)
	c.buffer = c.buffer[:at+n]
	return err
}

// verify requires exactly the batches of want, except for what compaction may remove before
// compactedEnd.
func (got contents) verify(want []*appended, compactedEnd kafka.Offset,
	codecs *batch.Codecs) error {
	// found[i] is the recovered version of want[i], or nil.
	found := make([]batch.Batch, len(want))
	rest := got.batches
	compacted := false
	for i, w := range want {
		if len(rest) > 0 && rest[0].LastOffset() <= w.LastOffset() {
			found[i] = rest[0]
			rest = rest[1:]
		}
		switch {
		case bytes.Equal(found[i], w.Batch):
		case w.BaseOffset() < compactedEnd:
			compacted = true
		case found[i] == nil:
			return fmt.Errorf("the batch at offset %d is lost", w.BaseOffset())
		default:
			return fmt.Errorf("the batch at offset %d differs from the appended one", w.BaseOffset())
		}
	}
	if len(rest) > 0 {
		return fmt.Errorf("the batch at offset %d was never appended", rest[0].BaseOffset())
	}
	outcomes := outcomesOf(want)
	if err := verifyAborted(found, outcomes, got.aborted); err != nil || !compacted {
		return err
	}
	return verifyCompacted(want, found, outcomes, got.start, codecs)
}
