package fetch

import (
	"slices"
	"time"

	"odradek/broker/internal/gate"
	"odradek/core/task"
)

// A wide fetch has so many partitions that it is served in tasks, which yield. Its entries
// take about 16 times the memory of its request, so a consumer's wide fetch first passes a gate. It
// holds the pass until it responds or waits; see poll_memory.go for the wait.

const (
	// wideEntries is the number of partitions above which a fetch or a leg is wide.
	wideEntries = 256
	// A huge fetch has hugeFactor times as many. It has its own gate, so that it does not delay the
	// others, and a worker thread allocates its buffers and encodes its response.
	hugeFactor = 8
	// A fetch of up to 1/directDivisor of wideEntries is never deferred.
	directDivisor = 16
	// requestEntryBytes is the typical size of a partition in a request.
	requestEntryBytes = 32
	// restPerEntry is how long each partition adds to the pause of restAndWait.
	restPerEntry = 20 * time.Microsecond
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
	if h.isHuge(width) {
		entrance = h.hugeGate
	}
	f.pass.Release()
	if f.isFollower() || entrance.Enter(&f.pass, f.charge.Owner, width, start) {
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
		f.reparse(t)
		f.listRequest(t)
	case !f.loaded:
		f.reparse(t)
		f.fillSession(t)
	}
	if f.state != nil {
		f.listActive(t)
	}
}

// spawn runs a part of a wide fetch on the shard of h, and charges it to the request time quota.
func (f *fetch) spawn(h *Handler, work func(*task.Task)) {
	h.World.Loop.SpawnIn(f.class, "wide fetch", func(t *task.Task) {
		h.quotas.TimedTask(t, f.raw.TimeQuota, func() { work(t) })
	})
}

// defers reports whether to serve a consumer's partitions in a task, because this turn has served
// enough of them directly. Connections and messages from other shards are served in order, whereas
// tasks give each application its share of the time.
func (h *Handler) defers(entries int) bool {
	if entries <= h.wideEntries/directDivisor {
		return false
	}
	spent := h.directEntries
	h.directEntries += entries
	return spent >= h.wideEntries
}

// classify sets the scheduling class. That of a follower is task.Priority.
func (f *fetch) classify() { f.class = f.ticket.Session.Class(len(f.raw.Body)) }

// restAndWait is like wait, but a consumer's wide fetch that was woken by too few bytes pauses
// first. Otherwise it would read all of its partitions again for each record.
func (f *fetch) restAndWait() {
	if !f.waited || !f.isWide() || f.isFollower() {
		f.waited = true
		f.wait()
		return
	}
	f.spawn(f.handler, func(t *task.Task) {
		t.SleepUntil(min(f.deadline, t.Now().Plus(time.Duration(len(f.entries))*restPerEntry)))
		if f.mustRespond() {
			f.readAgain()
		} else {
			f.wait()
		}
	})
}

// reserve returns an empty slice with room for count elements. A large allocation can take tens of
// milliseconds, because its thread must assist the garbage collector.
func reserve[T any](t *task.Task, h *Handler, empty []T, count int) []T {
	if t == nil || count <= cap(empty) || !h.isHuge(count) {
		return slices.Grow(empty, count)
	}
	var made []T
	h.World.OnWorker(t, func() { made = make([]T, 0, count) })
	return made
}

func (h *Handler) isHuge(entries int) bool { return entries > hugeFactor*h.wideEntries }

func (f *fetch) hasLargeBody() bool { return f.handler.isHuge(len(f.raw.Body) / requestEntryBytes) }

func (f *fetch) isWide() bool { return len(f.entries) > f.handler.wideEntries }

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
