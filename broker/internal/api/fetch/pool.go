package fetch

import (
	"odradek/broker/internal/session"
	"odradek/core/shard"
)

// The pool keeps pooledBytes of entries, or 1/pooledDivisor of the node's memory.
const (
	pooledBytes   = 16 << 20
	pooledDivisor = 64
)

// takeFetch returns a fetch from the pool, or a new one.
func (h *Handler) takeFetch() *fetch {
	if n := len(h.freeFetches); n > 0 {
		f := h.freeFetches[n-1]
		h.freeFetches[n-1] = nil
		h.freeFetches = h.freeFetches[:n-1]
		h.poolHeadroom += cap(f.entries)
		return f
	}
	f := &fetch{handler: h, legs: make([]fetchLeg, h.World.Shards.Count())}
	for i := range f.legs {
		f.legs[i] = fetchLeg{fetch: f, shard: i}
	}
	f.poll.timer = h.World.Loop.NewTimer(f.Expire)
	return f
}

// recycleFetch releases what a fetch holds, and returns it to the pool unless it is too large.
func (h *Handler) recycleFetch(f *fetch) {
	f.enter(pooled)
	size := cap(f.entries)
	entriesFit := size <= min(shard.PooledEntriesMax, h.poolHeadroom)
	// The parsed request can be larger than the entries, if it was rejected or removed partitions.
	requestFits := len(f.raw.Body) <= max(size, 1)*entryBytes

	f.releaseFrame()
	f.pass.Release()
	h.pollMemory.Set(&f.charge, 0)
	f.ticket = session.Ticket{}
	f.raw = session.RawRequest{}
	f.session = sessionLink{}
	f.clearEntries()
	f.rereads = 0
	f.poll = longPoll{timer: f.poll.timer}
	clear(f.reply.chunks)
	f.reply.chunks = f.reply.chunks[:0]

	if entriesFit && requestFits && len(h.freeFetches) < shard.PooledRequestsMax {
		h.freeFetches = append(h.freeFetches, f)
		h.poolHeadroom -= size
	} else {
		f.donate()
	}
}

// releaseFrame releases the request's network buffer, if the fetch still has it.
func (f *fetch) releaseFrame() {
	if f.raw.Frame != nil {
		f.raw.Frame.Release()
		f.raw.Frame = nil
	}
}
