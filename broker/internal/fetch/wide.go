package fetch

import (
	"time"

	"odradek/broker/internal/gate"
	"odradek/core/task"
)

// A wide fetch has so many partitions that it is listed and read in tasks, which yield. Its entries
// take about 16 times the memory of its request, so a consumer's wide fetch first passes a gate. It
// holds the pass until it responds or waits; see poll_memory.go for the wait.

const (
	// wideEntries is the number of partitions above which a fetch or a leg is wide.
	wideEntries = 256
	// Fetches of more than hugeEntries partitions have their own gate, and do not delay the others.
	hugeEntries = 2048
	// Each gate admits gateBytes of entries, or 1/gateDivisor of the node's memory.
	gateBytes   = 32 << 20
	gateDivisor = 64
	// gateStall is how long fetches that wait for a disk can keep a gate closed.
	gateStall = time.Second
)

func (h *Handler) newGate() *gate.Gate {
	return gate.New(h.World.Loop, h.MemoryShare(gateDivisor, gateBytes)/entryBytes, gateStall)
}

// load builds the fetch's entries, replacing any earlier ones, and reads them.
func (f *fetch) load() {
	h, width := f.handler, f.width()
	f.clearEntries()
	if width <= h.wideEntries {
		f.listAndRead(nil)
		return
	}
	start := func() { f.spawn(h, f.listAndRead) }
	entrance := h.wideGate
	if width > hugeEntries {
		entrance = h.hugeGate
	}
	f.pass.Release()
	if f.isFollower() || entrance.Enter(&f.pass, width, start) {
		start()
	} else {
		f.shed()
	}
}

// width returns the number of entries that listAndRead would build now.
func (f *fetch) width() int {
	if f.state == nil || f.session.Len() == 0 {
		return f.requested
	}
	if f.session.Len() <= f.handler.wideEntries {
		return f.session.Len() // an upper bound is enough
	}
	f.checkContext()
	return len(f.session.Active())
}

// listAndRead is the work of load. t is nil unless the fetch is wide.
func (f *fetch) listAndRead(t *task.Task) {
	if t == nil || !f.ticket.Session.Closed {
		f.listEntries(t)
	}
	rejected := f.rejected
	f.route(t)
	if !f.loaded {
		f.loaded = true
		f.beginBarrier()
	} else if f.rejected > rejected {
		f.expired = true // report a deleted topic immediately
	}
	f.read()
}

// listEntries lists the request, or the active partitions of the session. It lists nothing if the
// session has become empty or a later fetch has taken it over.
func (f *fetch) listEntries(t *task.Task) {
	switch {
	case f.incremental:
	case f.session == nil:
		f.reparse()
		f.listRequest(t)
	case !f.loaded:
		f.reparse()
		f.fillSession(t)
	}
	if f.state != nil {
		f.listActive()
	}
}

// spawn runs a part of a wide fetch on the shard of h, and charges it to the request time quota.
func (f *fetch) spawn(h *Handler, work func(*task.Task)) {
	run := work
	if limit := f.raw.TimeQuota; limit != nil {
		run = func(t *task.Task) {
			spent := t.Timed(h.World.Precise, func() { work(t) })
			h.quotas.Charge(h.quotas.BucketOf(limit), int64(spent))
		}
	}
	h.World.Loop.SpawnIn(f.class(), "wide fetch", run)
}

// class returns the scheduling class of the fetch's tasks.
func (f *fetch) class() task.Class {
	if f.isFollower() {
		return task.Priority
	}
	return task.Ordinary
}

func (leg *fetchLeg) isWide(h *Handler) bool { return len(leg.entries) > h.wideEntries }

// pace reports one partition's work, if there is a task.
func pace(t *task.Task) {
	if t != nil {
		t.Pace(1)
	}
}

// paceRead is pace after a read. It pins the records, whose file could be closed during a yield.
func (e *fetchEntry) paceRead(t *task.Task) {
	if t != nil {
		e.outcome.pin()
		t.Pace(1)
	}
}
