package mirror

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A recentDigest covers at least recentRecords or recentBytes.
const (
	recentRecords = 100
	recentBytes   = 64 << 10
)

// recentDigest is a checksum of the last committed records before the offset next. A producer that
// repeats its work after a restore can write the record of a sourceWitness again exactly, after
// others that differ. The zero value matches every log.
type recentDigest struct {
	older, newer digestPart
	next         int64
}

// digestPart covers the records from an offset on.
type digestPart struct {
	from           int64
	sum            uint32
	records, bytes int
}

func (p *digestPart) isFull() bool { return p.records >= recentRecords || p.bytes >= recentBytes }

func (p *digestPart) count(r *kgo.Record) {
	p.records++
	p.bytes += len(r.Key) + len(r.Value)
}

// termOf returns a record's share of a sum. It is part of the stored format.
func termOf(r *kgo.Record) uint32 {
	const odd = 0x9e3779b97f4a7c15
	mixed := (uint64(recordChecksum(r))<<32 ^ uint64(r.Offset)) * odd
	return uint32((mixed ^ mixed>>32) * odd >> 32)
}

func digestOf(from, next int64, sum uint32) recentDigest {
	return recentDigest{digestPart{from: from, sum: sum}, digestPart{from: next}, next}
}

func (d *recentDigest) sum() uint32 { return d.older.sum + d.newer.sum }

// add extends the digest by the records that were read from an offset on.
func (d *recentDigest) add(from int64, records []*kgo.Record) {
	var needed digestPart
	first := len(records)
	for first > 0 && !needed.isFull() {
		first--
		if !records[first].Attrs.IsControl() {
			needed.count(records[first])
		}
	}
	if first > 0 || from != d.next {
		*d = digestOf(records[first].Offset, records[first].Offset, 0)
	}
	for _, r := range records[first:] {
		if r.Attrs.IsControl() {
			continue
		}
		if d.newer.isFull() {
			d.older = d.newer
			d.newer = digestPart{from: r.Offset}
		}
		d.newer.count(r)
		d.newer.sum += termOf(r)
	}
	d.next = records[len(records)-1].Offset + 1
}

// check reads the records again, unless retention or compaction has removed any of their offsets.
func (d *recentDigest) check(ctx context.Context, log *partitionLog) error {
	var sum uint32
	from := d.older.from
	err := log.ScanRange(ctx, from, d.next, func(r *kgo.Record) bool {
		sum += termOf(r)
		return true
	})
	if errors.Is(err, kerr.OffsetOutOfRange) {
		return nil
	}
	if err != nil || sum == d.sum() {
		return readError("source", err)
	}
	removed, err := log.FirstRemoved(ctx, from, d.next)
	if err != nil || removed < d.next {
		return readError("source", err)
	}
	return divergence(fmt.Sprintf("the source log was truncated or restored, and no longer has the "+
		"records that were read at offsets %d to %d", from, d.next-1))
}
