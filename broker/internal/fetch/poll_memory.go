package fetch

import (
	"slices"
	"time"

	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/core/assert"
	"odradek/core/task"
	"odradek/core/wire"
)

// A consumer's long poll is charged to its application, unless it is narrow. As the budget fills,
// a new poll gets less:
//
//	watching   it keeps its entries, and a record wakes it
//	dozing     it keeps only its request, and reads again every dozeInterval
//	neither    it responds at once, and its connection is muted for up to dozeInterval
//
// A charged poll releases its frame, so that long polls do not use up the memory for requests.

const (
	// narrowEntries is the number of partitions up to which a poll always watches.
	narrowEntries = 32
	// entryBytes is the memory for one partition of a fetch, with its request, response and watch.
	entryBytes = 576
	// copiedBodyMin is the size from which a request is parsed from a copy of its frame.
	copiedBodyMin = 2 << 10
	// dozeInterval is the default of fetch.max.wait.ms.
	dozeInterval = 500 * time.Millisecond
	// The pool keeps pooledBytes of entries, or 1/pooledDivisor of the node's memory.
	pooledBytes   = 16 << 20
	pooledDivisor = 64
)

// mayWatch reports whether the fetch may keep its entries while it waits, and charges them if so.
// No leg may be running.
func (f *fetch) mayWatch() bool {
	if cap(f.entries) <= narrowEntries || f.isFollower() {
		return true
	}
	memory, owner := f.handler.pollMemory, f.charge.Owner
	bytes := int64(cap(f.entries)*entryBytes + len(f.raw.Body))
	// Claim double, which leaves half of the owner's share for dozing polls.
	claim := 2*bytes + memory.Held(owner)
	switch {
	case bytes <= f.charge.Bytes():
	case len(f.entries) <= narrowEntries && !memory.Fits(owner, claim):
		f.dropBuffers() // their size is left over from an earlier request
	case memory.Admits(owner, claim):
		f.hold(bytes)
	default:
		return false
	}
	return true
}

// doze makes the fetch wait without its entries. It returns false if even the request does not fit.
func (f *fetch) doze() bool {
	h, bytes := f.handler, int64(len(f.raw.Body))
	if bytes > f.charge.Bytes() && !h.pollMemory.Fits(f.charge.Owner, bytes) {
		return false
	}
	f.unpin()
	f.clearEntries()
	f.shed()
	f.hold(bytes)
	f.pass.Release()
	f.dozing = true
	f.waiting = true
	f.timer.Set(min(f.deadline.Plus(emptyFetchDelay), h.World.Loop.Now().Plus(dozeInterval)))
	f.ticket.Session.AddWaiting(f)
	return true
}

func (f *fetch) onTimer() {
	if f.dozing {
		f.wake()
	} else {
		f.Expire()
	}
}

// hold sets the fetch's charge, which includes its request.
func (f *fetch) hold(bytes int64) {
	f.handler.pollMemory.Set(&f.charge, bytes)
	if len(f.raw.Body) >= copiedBodyMin {
		f.releaseFrame()
	}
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
	var f *fetch
	if n := len(h.freeFetches); n > 0 {
		f = h.freeFetches[n-1]
		h.freeFetches[n-1] = nil
		h.freeFetches = h.freeFetches[:n-1]
		h.poolRoom += cap(f.entries)
	} else {
		f = &fetch{handler: h, legs: make([]fetchLeg, h.World.Shards.Count())}
		for i := range f.legs {
			f.legs[i].fetch = f
		}
		f.timer = h.World.Loop.NewTimer(f.onTimer)
	}
	h.fetches++
	f.number = h.fetches
	if h.World.Verifies {
		h.live = append(h.live, f)
	}
	return f
}

func (h *Handler) recycleFetch(f *fetch) {
	size := cap(f.entries)
	// The parsed request can be larger than the entries, if it was rejected or removed partitions.
	fits := size <= min(shard.PooledEntriesMax, h.poolRoom) &&
		len(f.raw.Body) <= max(size, 1)*entryBytes
	f.timer.Stop()
	f.releaseFrame()
	f.pass.Release()
	h.pollMemory.Set(&f.charge, 0)
	f.raw, f.ticket = session.RawRequest{}, session.Ticket{}
	f.incremental, f.waiting, f.woken, f.expired = false, false, false, false
	f.loaded, f.ownsBody, f.waited = false, false, false
	f.rereads = 0
	f.clearEntries()
	clear(f.chunks)
	f.chunks = f.chunks[:0]
	f.number = 0
	if h.World.Verifies {
		h.live = slices.DeleteFunc(h.live, func(other *fetch) bool { return other == f })
	}
	if fits && len(h.freeFetches) < shard.PooledRequestsMax {
		h.freeFetches = append(h.freeFetches, f)
		h.poolRoom -= size
	} else {
		f.donate()
	}
}
