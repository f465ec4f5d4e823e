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
	// restPerEntry is how long each partition adds to the pause of fetch.rest.
	restPerEntry = 20 * time.Microsecond
	// Each gate admits gateBytes of entries, or 1/gateDivisor of the node's memory.
	gateBytes   = 32 << 20
	gateDivisor = 64
	// gateStall is how long fetches that wait for a disk can keep a gate closed.
	gateStall = time.Second
)

func (h *Handler) isWide(entries int) bool { return entries > h.wideEntries }

func (h *Handler) isHuge(entries int) bool { return entries > hugeFactor*h.wideEntries }

func (f *fetch) hasLargeBody() bool { return f.handler.isHuge(f.estimateEntries()) }

func (h *Handler) newGate() *gate.Gate {
	return gate.New(h.World.Loop, h.MemoryShare(gateDivisor, gateBytes)/entryBytes, gateStall)
}

// enterGate continues the fetch in a task as soon as it has a pass. A fetch that must queue for one
// frees its memory in the meantime.
func (f *fetch) enterGate() {
	h := f.handler
	entrance := h.wideGate
	if h.isHuge(f.counts.expected) {
		entrance = h.hugeGate
	}
	hasPass := entrance.Enter(&f.pass, f.charge.Owner, f.counts.expected, f.advanceInTask)
	if hasPass {
		f.advanceInTask()
	} else {
		f.shed()
	}
}

// isAbandoned reports whether the client of a wide fetch has gone before its entries were built.
func (f *fetch) isAbandoned() bool {
	return f.handler.isWide(f.counts.expected) && f.ticket.Session.Closed
}

// mustRest reports whether to pause before waiting. A consumer's wide fetch does so if it was woken
// by too few bytes. Otherwise it would read all of its partitions again for each record.
func (f *fetch) mustRest() bool {
	return f.poll.hasWaited && f.handler.isWide(len(f.entries)) && !f.isFollower()
}

// rest continues the fetch after a pause that grows with its partitions.
func (f *fetch) rest() {
	deadline := f.poll.deadline
	pause := time.Duration(len(f.entries)) * restPerEntry
	f.spawn(f.handler, func(t *task.Task) {
		t.SleepUntil(min(deadline, t.Now().Plus(pause)))
		f.advance(proceed)
	})
}

// endRest begins the wait that the pause has delayed, unless it is time to respond.
func (f *fetch) endRest() waitReason {
	if f.mustRespond() {
		return f.readAgain()
	}
	return needsRecords
}

// decodeOnWorker is decode for a large request.
func (f *fetch) decodeOnWorker(r runner) (err error) {
	r.offload(f.handler, func() { err = f.decode() })
	return err
}

// encodeOnWorker is encode for a huge fetch. Other requests use the scratch buffer in the meantime,
// so it allocates its own.
func (f *fetch) encodeOnWorker(r runner) (frame []byte) {
	r.offload(f.handler, func() {
		frame = make([]byte, 0, len(f.entries)*encodedEntryBytes)
		frame = f.reply.appendFrame(frame, &f.raw.Header)
	})
	return frame
}

// reserve returns an empty slice with room for count elements. A large allocation can take tens of
// milliseconds, because its thread must assist the garbage collector.
func reserve[T any](r runner, h *Handler, empty []T, count int) []T {
	if count <= cap(empty) || !h.isHuge(count) {
		return slices.Grow(empty, count)
	}
	var made []T
	r.offload(h, func() { made = make([]T, 0, count) })
	return made
}
