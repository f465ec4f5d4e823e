package fetch

import "odradek/core/task"

// runner runs the work of a fetch whose size the client controls. Ordinarily there is little of it,
// and it runs inline. A large request, a wide fetch (wide.go) or one of a burst runs in a task
// instead, so that it does not hold up the shard.
type runner interface {
	// pace reports the work for a number of partitions. It may yield.
	pace(partitions int)
	// paceRead is like pace, after one partition has been read.
	paceRead(o *fetchOutcome)
	// offload calls work that takes long and cannot yield. It may block.
	offload(h *Handler, work func())
}

// inline runs work to its end without blocking, as a callback of the event loop must.
type inline struct{}

func (inline) pace(int) {}

func (inline) paceRead(*fetchOutcome) {}

func (inline) offload(_ *Handler, work func()) { work() }

// inTask yields when its task has used up a time slice, and offloads work to a worker thread.
type inTask struct{ task *task.Task }

func (r inTask) pace(partitions int) { r.task.Pace(partitions) }

func (r inTask) paceRead(o *fetchOutcome) {
	o.pin() // the file could be closed during a yield
	r.task.Pace(1)
}

func (r inTask) offload(h *Handler, work func()) { h.World.OnWorker(r.task, work) }

const (
	// A fetch of up to 1/directDivisor of wideEntries is never deferred.
	directDivisor = 16
	// requestEntryBytes is the typical size of a partition in a request.
	requestEntryBytes = 32
)

// advanceInTask runs the fetch's next step in a new task. The later steps run inline again,
// or get tasks of their own.
func (f *fetch) advanceInTask() {
	f.spawn(f.handler, func(t *task.Task) { f.advance(f.step(inTask{t})) })
}

// readInTask reads the leg's entries in a new task.
func (leg *fetchLeg) readInTask() {
	leg.fetch.spawn(leg.handler, func(t *task.Task) { leg.readEntries(inTask{t}) })
}

// spawn runs a part of the fetch on the shard of h, and charges it to the request time quota.
func (f *fetch) spawn(h *Handler, work func(*task.Task)) {
	h.World.Loop.SpawnIn(f.class, "wide fetch", func(t *task.Task) {
		h.quotas.TimedTask(t, f.raw.TimeQuota, func() { work(t) })
	})
}

// classify sets the scheduling class of the fetch's tasks. That of a follower is task.Priority.
func (f *fetch) classify() { f.class = f.ticket.Session.Class(len(f.raw.Body)) }

// takeDirect counts a consumer's partitions against what this turn may serve without a task, and
// reports whether there was room. Connections and messages from other shards are served in order,
// whereas tasks give each application its share of the time.
func (h *Handler) takeDirect(entries int) bool {
	if entries <= h.wideEntries/directDivisor {
		return true
	}
	spent := h.directEntries
	h.directEntries += entries
	return spent < h.wideEntries
}

// estimateEntries estimates the partitions of a request without parsing it.
func (f *fetch) estimateEntries() int { return len(f.raw.Body) / requestEntryBytes }
