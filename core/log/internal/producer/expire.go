package producer

import (
	"slices"

	"odradek/core/kafka"
)

// ExpireStep checks about max producers, continuing after the previous call. It removes those
// without an open transaction whose last timestamp is at least expirationMs old. It reports whether
// any producers remain to be checked before the scan restarts.
//
// A timestamp far in the future is replaced by now, so that its producer expires eventually. A
// negative now means that the time is unknown, and changes nothing.
func (tb *Table) ExpireStep(now kafka.Timestamp, expirationMs int64, max int) (more bool) {
	if now < 0 {
		return false
	}
	rule := expiry{now, expirationMs}
	tb.PackAll()
	from := tb.pageFrom(tb.cursor)
	end := from
	found := false
	var p entry
	for checked := 0; end < len(tb.pages) && checked < max; end++ {
		for rest := tb.pages[end].bytes; len(rest) > 0; checked++ {
			rest = rest[p.unpack(rest):]
			found = found || rule.isExpired(&p) || rule.isFuture(&p)
		}
	}
	more = end < len(tb.pages)
	tb.cursor = 0
	if more {
		tb.cursor = p.id + 1
	}
	if found {
		tb.expire(from, end, rule)
	}
	return more
}

// futureMsMin is the least distance at which a timestamp counts as far in the future.
const futureMsMin = 60_000

type expiry struct {
	now     kafka.Timestamp
	afterMs int64
}

func (e expiry) isExpired(p *entry) bool {
	return p.transactionStart < 0 && p.lastTimestamp <= e.now-kafka.Timestamp(e.afterMs)
}

func (e expiry) isFuture(p *entry) bool {
	return p.lastTimestamp > e.now && int64(p.lastTimestamp-e.now) > max(e.afterMs, futureMsMin)
}

// expire rebuilds the pages [from, end) without the expired entries.
func (tb *Table) expire(from, end int, rule expiry) {
	var kept []page
	var p entry
	var buffer [packedBytesMax]byte
	for _, g := range tb.pages[from:end] {
		tb.packedBytes -= len(g.bytes)
		for rest := g.bytes; len(rest) > 0; {
			rest = rest[p.unpack(rest):]
			if rule.isExpired(&p) {
				tb.count--
				continue
			}
			if rule.isFuture(&p) {
				p.lastTimestamp = rule.now
			}
			packed := p.pack(buffer[:0])
			kept = appendEntry(kept, p.id, packed)
			tb.packedBytes += len(packed)
		}
	}
	tb.pages = slices.Replace(tb.pages, from, end, kept...)
	if len(tb.pages) < cap(tb.pages)/4 {
		tb.pages = slices.Clone(tb.pages)
	}
}

// OldestExpirable returns the oldest last timestamp of the producers without an open transaction.
func (tb *Table) OldestExpirable() (oldest kafka.Timestamp, ok bool) {
	for p := range tb.all {
		if p.transactionStart < 0 && (!ok || p.lastTimestamp < oldest) {
			oldest, ok = p.lastTimestamp, true
		}
	}
	return oldest, ok
}
