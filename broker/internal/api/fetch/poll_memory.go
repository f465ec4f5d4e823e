package fetch

import (
	"time"

	"odradek/broker/internal/session"
	"odradek/core/assert"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
)

// A consumer's long poll is charged to its application, unless it is narrow. A poll that does not
// fit responds at once, and its connection is muted for up to pollBackoff, so that the client does
// not spin.
//
// A charged poll releases its frame, so that long polls do not use up the memory for requests.

const (
	// narrowEntries is the number of partitions up to which a poll may always wait.
	narrowEntries = 32
	// entryBytes is the memory for one partition of a fetch, with its request, response and watch.
	entryBytes = 576
	// copiedBodyMin is the size from which a request is parsed from a copy of its frame.
	copiedBodyMin = 2 << 10
	// pollBackoff is the default of fetch.max.wait.ms.
	pollBackoff = 500 * time.Millisecond
	// The pool keeps pooledBytes of entries, or 1/pooledDivisor of the node's memory.
	pooledBytes   = 16 << 20
	pooledDivisor = 64
)

// mayWatch reports whether there is memory for the fetch to wait, and charges it if so. No leg may
// be running.
func (f *fetch) mayWatch() bool {
	if cap(f.entries) <= narrowEntries || f.isFollower() {
		return true
	}
	memory, owner := f.handler.pollMemory, f.charge.Owner
	bytes := int64(cap(f.entries)*entryBytes + len(f.raw.Body))
	switch {
	case bytes <= f.charge.Bytes():
	case len(f.entries) <= narrowEntries && !memory.Fits(owner, bytes):
		f.dropBuffers() // their size is left over from an earlier request
	case memory.Admits(owner, bytes):
		memory.Set(&f.charge, bytes)
		if f.ownsBody {
			f.releaseFrame()
		}
	default:
		return false
	}
	return true
}

func (f *fetch) releaseFrame() {
	if f.raw.Frame != nil {
		f.raw.Frame.Release()
		f.raw.Frame = nil
	}
}

// shed frees the memory of a fetch without entries, apart from its encoded request.
func (f *fetch) shed() {
	f.donate()
	f.dropBuffers()
	f.handler.pollMemory.Set(&f.charge, min(f.charge.Bytes(), int64(len(f.raw.Body))))
}

// dropBuffers frees the spare capacity of the entries, and the parsed partitions; see reparse.
func (f *fetch) dropBuffers() {
	f.entries = append([]fetchEntry(nil), f.entries...)
	f.names = append([]fetchName(nil), f.names...)
	for i := range f.legs {
		f.legs[i].entries = append([]int(nil), f.legs[i].entries...)
	}
	f.response = wire.FetchResponse{}
	f.splices, f.chunks = nil, nil
	f.request = wire.FetchRequest{ReplicaID: f.request.ReplicaID, MinBytes: f.request.MinBytes,
		MaxWaitMillis: f.request.MaxWaitMillis, IsolationLevel: f.request.IsolationLevel}
}

// reparse restores the request's partitions if dropBuffers has freed them.
func (f *fetch) reparse(t *task.Task) {
	if f.request.Entries() < f.requested {
		err := f.parse(t)
		assert.That(err == nil, "a request that was valid stays valid")
	}
}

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
		f.legs[i].fetch, f.legs[i].shard = f, i
	}
	f.timer = h.World.Loop.NewTimer(f.Expire)
	return f
}

func (h *Handler) recycleFetch(f *fetch) {
	assert.That(!f.waiting, "a fetch responds after its wait")
	size := cap(f.entries)
	// The parsed request can be larger than the entries, if it was rejected or removed partitions.
	fits := size <= min(shard.PooledEntriesMax, h.poolHeadroom) &&
		len(f.raw.Body) <= max(size, 1)*entryBytes
	f.releaseFrame()
	f.pass.Release()
	h.pollMemory.Set(&f.charge, 0)
	f.raw, f.ticket = session.RawRequest{}, session.Ticket{}
	f.incremental, f.expired = false, false
	f.loaded, f.ownsBody, f.waited = false, false, false
	f.rereads = 0
	f.clearEntries()
	clear(f.chunks)
	f.chunks = f.chunks[:0]
	if fits && len(h.freeFetches) < shard.PooledRequestsMax {
		h.freeFetches = append(h.freeFetches, f)
		h.poolHeadroom -= size
	} else {
		f.donate()
	}
}
