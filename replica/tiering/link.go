package tiering

import (
	"time"

	"odradek/core/remote"
)

const (
	// downloadsMax limits a shard's concurrent downloads into the cache.
	downloadsMax = 32
	// downloadTime is how long a download should take at most, unless the store's latency is high.
	downloadTime = 2 * time.Second
	// linkBlocks is the fewest blocks that fill a link, so that their latencies overlap.
	linkBlocks = 4
	// The bounds and the initial value of link.capacity.
	capacityMin   = linkBlocks * remote.DefaultChunkBytes
	capacityFirst = 4 << 20
	capacityMax   = downloadsMax * remote.SegmentBytes
)

// link limits a shard's downloads to what the store delivers in downloadTime. A block is served
// only when it is complete, so more or larger downloads would delay all records on a slow link.
type link struct {
	capacity int64
	// latency is the duration of the last request for an index.
	latency time.Duration
	// downloads are in flight, with so many bytes. Readers were waiting for demanded of those.
	downloads, bytes, demanded int64
}

// flight is a download on a link.
type flight struct {
	bytes, demanded int64
	// sharing is the number of downloads at its start.
	sharing int64
}

func (l *link) blockBytesMax() int64 { return l.capacity / linkBlocks }

// admits reports whether another download may start. Read-ahead leaves room for waiting readers.
func (l *link) admits(demand bool) bool {
	if demand {
		return l.downloads < downloadsMax && l.demanded < l.capacity
	}
	return l.downloads < downloadsMax*3/4 && l.bytes < l.capacity
}

func (l *link) start(bytes int64, demand bool) flight {
	l.downloads++
	f := flight{bytes: bytes, sharing: l.downloads}
	if demand {
		f.demanded = bytes
	}
	l.bytes += f.bytes
	l.demanded += f.demanded
	return f
}

// measure adapts the capacity to a successful download, before its end. A quick one shows only a
// lower bound, and a slow one may be an exception.
func (l *link) measure(f flight, took time.Duration) {
	target := max(downloadTime, linkBlocks*l.latency)
	delivered := f.bytes * (f.sharing + l.downloads) / 2
	estimate := delivered * target.Milliseconds() / max(took.Milliseconds(), 1)
	if took <= target {
		l.capacity = min(max(l.capacity, estimate), capacityMax)
	} else {
		l.capacity = max(min(l.capacity, estimate), l.capacity/4, capacityMin)
	}
}

func (l *link) end(f flight) {
	l.downloads--
	l.bytes -= f.bytes
	l.demanded -= f.demanded
}
