package fetch

import (
	"slices"
	"time"

	"odradek/broker/fetchsession"
	"odradek/broker/internal/gate"
	"odradek/broker/internal/session"
	"odradek/core/base/budget"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/partitions"
)

// Fetch (key 1) returns whole batches. Cached ones go from the page cache to the socket without a
// copy; for the others, see cold.go.
//
// A response starts with the batch that contains the fetch offset, and its first batch may exceed
// the size limits (KIP-74). Each partition returns one contiguous range of one segment. A fetch
// waits until min_bytes are available, max_wait expires, the log continues in another segment, the
// response is full, or a partition has an error. An unknown partition does not end the wait.
// Consumers never receive records at or above the high watermark.
//
// Followers also receive uncommitted records (follower.go). A standalone node rejects follower
// fetches with NOT_LEADER_OR_FOLLOWER. Consumers may fetch from a follower (read_replica.go).
//
// Version 7 adds sessions (KIP-227), v9 leader epoch fencing (KIP-320), v11 fetching from
// followers, v12 diverging epochs (KIP-595), v13 topic IDs (KIP-516), v15 the replica state, and
// v16 leader hints (KIP-951).

// fetch is the state of one request, on its connection's shard. Instances are pooled.
type fetch struct {
	handler  *Handler
	ticket   session.Ticket
	raw      session.RawRequest
	request  wire.FetchRequest
	response wire.FetchResponse
	splices  []wire.Splice
	chunks   []env.Chunk

	// limits is the template for each leg's limits, without bytesLeft. A leg is the part of the fetch
	// that one shard serves; see fetchLeg.
	limits       fetchLimits
	sessionCache *fetchsession.Cache
	session      *fetchsession.Session
	// state is the fetch session's state. It is nil unless this is the session's latest fetch.
	state *sessionState
	// incremental is set if the response omits unchanged partitions.
	incremental bool
	entries     []fetchEntry
	names       []fetchName
	legs        []fetchLeg
	pendingLegs int
	began       kafka.Instant
	deadline    kafka.Instant
	timer       *task.Timer
	bytesMax    int64
	// waiting is set between beginWait and endWait, and woken once something has ended that wait.
	// expired is set once the deadline has passed.
	waiting, woken, expired bool
	// parked is the leg that may be waiting on another shard, or nil; see park.go.
	parked *fetchLeg
	// rejected counts the entries that failed in fetch.route and so belong to no leg.
	rejected int
	// rereads counts how often fetch.shrink has had entries read again to fit the response's size
	// limit.
	rereads int
	// authorizedAt is the metadata offset at which the entries were authorized.
	authorizedAt kafka.Offset

	// requested is the number of partitions in the request. loaded is set once entries were built.
	requested int
	loaded    bool
	// These fields bound the memory of the entries; see wide.go and poll_memory.go.
	pass   gate.Pass
	charge budget.Charge
	// ownsBody is set once raw.Body is a copy, and waited once the fetch has watched its partitions.
	ownsBody, waited bool
	// class is the scheduling class of the fetch's tasks.
	class task.Class
}

// fetchName identifies an entry as the client does, and links it to the fetch session.
type fetchName struct {
	topic     []byte
	id        kafka.TopicID
	partition kafka.Partition
	member    *fetchsession.Partition
}

// fetchLeg is the part of a fetch for one shard. That shard owns the leg and its entries until it
// returns the leg.
type fetchLeg struct {
	fetch   *fetch
	shard   int
	handler *Handler
	entries []int
	limits  fetchLimits
	copies  copyBuffer
	// checkedBytesMax is the size up to which copies takes checked records.
	checkedBytesMax int64
	// rereadFrom is the index of the first entry to reread with a lower size limit; see fetch.shrink.
	// It is 0 if there is nothing to reread, because entry 0 is never reread.
	rereadFrom int
	// barrier is set if the leg runs even without entries; see fetch.beginBarrier.
	barrier bool
	// parks is set if the leg waits on its shard when its first read finds nothing.
	parks bool
	// asleep is set while the leg is parked and has not been woken. Only the leg's shard ever uses it.
	asleep bool
	// remote watches the partitions of another shard's leg while the fetch waits.
	remote *remoteWatch
}

func (leg *fetchLeg) isNeeded() bool { return len(leg.entries) > 0 || leg.barrier }

// Begin starts a Fetch request. It never blocks.
func (h *Handler) Begin(k session.Ticket, raw *session.RawRequest) {
	f := h.takeFetch()
	f.ticket, f.raw = k, *raw
	f.charge.Owner = raw.Caller.ClientID
	f.began = h.World.Loop.Now()
	if f.hasLargeBody() || (!k.Session.Follower && h.defers(len(raw.Body)/requestEntryBytes)) {
		k.Session.ExemptNode(&f.raw, k.Session.Follower)
		f.classify()
		f.spawn(h, f.start)
	} else {
		f.start(nil)
	}
}

// start is the work of Begin. t is nil unless the request is large or deferred.
func (f *fetch) start(t *task.Task) {
	h, k := f.handler, f.ticket
	if t != nil {
		t.Pace(len(f.raw.Body) / requestEntryBytes)
	}
	if err := f.parse(t); err != nil {
		h.recycleFetch(f)
		k.Disconnect()
		return
	}
	f.requested = f.request.Entries()
	f.deadline = f.began.Plus(time.Duration(f.request.MaxWaitMillis) * time.Millisecond)
	f.bytesMax = min(int64(f.request.MaxBytes), h.fetchBytesMax())
	if f.request.IsolationLevel < 0 || f.request.IsolationLevel > 1 {
		f.rejectEach(t, kafka.ErrUnknownServerError) // as in Kafka
		return
	}
	if !f.admit() {
		return
	}
	f.limits = fetchLimits{committed: f.request.IsolationLevel == 1,
		follower: max(f.request.ReplicaID, kafka.NoBroker), brokerEpoch: f.request.ReplicaEpoch}
	f.allowFollowerReads(&f.limits)
	if code := f.openSession(t); code != kafka.None {
		f.reject(code)
		return
	}
	f.classify()
	f.load()
}

// reject responds with a top-level error.
func (f *fetch) reject(code kafka.ErrorCode) {
	f.entries, f.names = f.entries[:0], f.names[:0]
	f.response.Reset()
	f.response.Error = code
	f.send(nil)
}

// rejectEach is like reject, but versions without topic IDs also get the error on each partition.
// It does not use the fetch session.
func (f *fetch) rejectEach(t *task.Task, code kafka.ErrorCode) {
	if f.raw.Header.Version >= 13 {
		f.reject(code)
		return
	}
	f.listRequest(t)
	for i := range f.entries {
		f.entries[i].outcome = failedFetch(code)
		f.entries[i].outcome.unread = true
	}
	f.respond(t)
	f.response.Error = code
	f.send(t)
}

// route resolves and authorizes each entry, and assigns it to a leg.
func (f *fetch) route(t *task.Task) {
	known := shard.Attached[*partitions.TopicRoute](&f.ticket.Session.Fetched)
	f.rejected = 0
	f.authorizedAt = f.handler.Image.Provenance().LastOffset
	for i := range f.entries {
		pace(t)
		e, name := &f.entries[i], &f.names[i]
		route, code := f.handler.partitions.Find(known, f.raw.Header.Version, name.topic, name.id)
		if f.handler.Node.Authorization != nil {
			code = f.authorize(route, name.topic, code)
		}
		if name.member != nil && name.member.Resolve(code == kafka.None) &&
			code == kafka.ErrUnknownTopicID {
			// The session once knew this topic ID, so the topic has been deleted.
			code = kafka.ErrUnknownTopicOrPartition
		}
		if route != nil {
			name.topic, name.id = route.NameBytes, route.ID
		}
		if code == kafka.None && f.request.ReplicaID >= 0 && f.handler.Node.Cluster == nil {
			code = kafka.ErrNotLeaderOrFollower
		}
		var target *partitions.PartitionRoute
		if code == kafka.None {
			if target = route.Partition(name.partition); target == nil {
				code = kafka.ErrUnknownTopicOrPartition
			}
		}
		if code != kafka.None {
			e.outcome = failedFetch(code)
			e.outcome.unread = code != kafka.ErrNotLeaderOrFollower
			f.shortenFollowerWait()
			f.rejected++
			continue
		}
		e.id = kafka.TopicPartition{Topic: route.ID, Partition: name.partition}
		e.shard, e.local = target.Shard, f.handler.of(target.Hosted)
		f.legs[e.shard].entries = append(f.legs[e.shard].entries, i)
	}
}

// read starts each leg on its shard. Processing continues in legDone.
func (f *fetch) read() {
	f.sendHeartbeats()
	f.pendingLegs = 1
	checkedPerLeg := f.checkedPerLeg()
	for i := range f.legs {
		leg := &f.legs[i]
		if !leg.isNeeded() {
			continue
		}
		f.pendingLegs++
		leg.limits = f.limits
		leg.limits.bytesLeft = f.bytesMax
		leg.prepareCopies()
		leg.checkedBytesMax = checkedPerLeg
		if i != f.handler.Index() && f.mayPark(leg) {
			f.beginParking(leg)
		}
		leg.dispatch()
	}
	f.legDone()
}

// dispatch passes a leg to its shard.
func (leg *fetchLeg) dispatch() {
	h := leg.fetch.handler
	if leg.shard == h.Index() {
		leg.begin(h)
		return
	}
	h.sendEvents(leg.shard)
	h.World.Shards.Send(leg.shard, leg)
}

// begin reads a leg's partitions, on the shard that owns them.
func (leg *fetchLeg) begin(h *Handler) {
	leg.handler = h
	if leg.isWide(h) {
		leg.fetch.spawn(h, leg.read)
	} else {
		leg.read(nil)
	}
}

// read is the work of begin. t is nil unless the leg is wide or deferred.
func (leg *fetchLeg) read(t *task.Task) {
	h := leg.handler
	cold, parks := false, leg.parks
	leg.parks = false
	left := leg.limits
	left.copies = &leg.copies
	for _, i := range leg.unsettled() {
		e := &leg.fetch.entries[i]
		if leg.rereadFrom > 0 {
			leg.unread(e)
		}
		hosted := leg.partitionOf(e)
		if hosted == nil {
			e.outcome = failedFetch(h.partitions.AbsentCode(e.id))
			continue
		}
		e.outcome.cold = hosted.read(e, left, leg.mayBeFirst(&left))
		if h.World.Verifies {
			e.auditRead(hosted.Hosted, &leg.limits)
		}
		if e.outcome.copied != nil { // remote records; see copy.go
			left.bytesLeft = min(left.bytesLeft, h.copiedPerLeg)
		}
		left.bytesLeft -= e.outcome.bytes()
		cold = cold || e.outcome.cold != notCold
		e.paceRead(t)
	}
	if cold {
		leg.pin()
		h.World.Loop.SpawnIn(leg.fetch.class, "cold fetch", leg.readCold)
	} else if !parks || !leg.park() {
		leg.finish()
	}
}

// unsettled returns the entries to read: all of them, or those from rereadFrom on.
func (leg *fetchLeg) unsettled() []int {
	from, _ := slices.BinarySearch(leg.entries, leg.rereadFrom)
	return leg.entries[from:]
}

// mayBeFirst reports whether the next records may be the first of the response, whose first batch
// may exceed the size limits. left is what remains of the leg's limits.
func (leg *fetchLeg) mayBeFirst(left *fetchLimits) bool {
	return leg.rereadFrom == 0 && left.bytesLeft == leg.limits.bytesLeft
}

func (leg *fetchLeg) partitionOf(e *fetchEntry) *partition {
	hosted := e.local
	if hosted == nil {
		hosted = leg.handler.get(e.id)
	}
	if hosted == nil || hosted.Retired {
		return nil
	}
	return hosted
}

// finish returns the leg to the connection's shard. If the response must wait for another shard, it
// first pins the records' files, so that retention or compaction cannot close them in the meantime.
func (leg *fetchLeg) finish() {
	f := leg.fetch
	leg.rereadFrom = 0
	if !leg.isOnlyLocalLeg() {
		leg.pin()
	}
	if leg.handler == f.handler {
		f.legDone()
		return
	}
	leg.handler.sendEvents(f.handler.Index())
	leg.handler.World.Shards.Send(f.handler.Index(), fetchLegDone{leg})
}

// isOnlyLocalLeg reports whether this is the only leg and runs on the connection's shard.
func (leg *fetchLeg) isOnlyLocalLeg() bool {
	for i := range leg.fetch.legs {
		if other := &leg.fetch.legs[i]; other != leg && other.isNeeded() {
			return false
		}
	}
	return leg.handler == leg.fetch.handler
}

// pin keeps the leg's segment files open until the records are sent.
func (leg *fetchLeg) pin() {
	for _, i := range leg.entries {
		leg.fetch.entries[i].outcome.pin()
	}
}

// fetchLegDone returns a leg to the connection's shard.
type fetchLegDone struct{ leg *fetchLeg }

func (d fetchLegDone) apply(*Handler) { d.leg.fetch.legDone() }

// legDone counts a finished leg. After the last one, the fetch responds or waits for records.
func (f *fetch) legDone() {
	f.pendingLegs--
	if f.pendingLegs > 0 {
		return
	}
	if f.endParking() || f.endBarrier() {
		// Only the first read reports that a follower lacks the log start offset, so a fetch that is
		// ready must not wait after the next one.
		f.expired = f.expired || (f.isFollower() && f.isReady())
		f.unpin()
		f.readAgain()
		return
	}
	if f.rereads > 0 || f.isReady() {
		f.finish()
		return
	}
	f.shortenThrottledWait()
	if f.mayWatch() {
		f.unpin()
		f.pass.Release()
		f.restAndWait()
	} else {
		f.ticket.Session.BackOff(min(f.deadline, f.handler.World.Loop.Now().Plus(pollBackoff)))
		f.finish()
	}
}

// isReady reports whether to respond now.
func (f *fetch) isReady() bool {
	total, known := int64(0), f.session != nil && f.session.Len() > len(f.entries)
	for i := range f.entries {
		o := &f.entries[i].outcome
		if o.urgent() {
			return true
		}
		total += o.bytesAvailable
		known = known || !o.unread
	}
	if total == 0 && f.awaitsRemote() {
		return f.mustRespond()
	}
	return total >= f.minBytes() || !known || f.mustRespond()
}

// minBytes returns min_bytes, capped at max_bytes. Source: Kafka, KafkaApis.handleFetchRequest.
func (f *fetch) minBytes() int64 { return min(int64(f.request.MinBytes), f.bytesMax) }

// mustRespond reports whether the fetch may no longer wait for records.
func (f *fetch) mustRespond() bool {
	return f.expired || f.deadline <= f.handler.World.Loop.Now() || f.ticket.Session.Closed ||
		f.ticket.Session.IsWoken()
}

// unpin releases the pinned files, and the legs' buffers.
func (f *fetch) unpin() {
	for i := range f.entries {
		f.entries[i].outcome.unpin()
		f.entries[i].outcome.buffered = nil
	}
	for i := range f.legs {
		f.handler.copyPool.take(&f.legs[i].copies)
	}
}

func (o *fetchOutcome) pin() {
	if !o.pinned && o.records.Length > 0 && o.records.File != nil {
		o.records.File.Pin()
		o.pinned = true
	}
}

func (o *fetchOutcome) unpin() {
	if o.pinned {
		o.pinned = false
		o.records.File.Unpin()
	}
}

// drop removes the records from an outcome.
func (o *fetchOutcome) drop() {
	o.unpin()
	o.records, o.copied, o.buffered, o.aborted = log.Range{}, nil, nil, nil
}

func (f *fetch) clearEntries() {
	clear(f.entries)
	clear(f.names)
	f.entries, f.names = f.entries[:0], f.names[:0]
	for i := range f.legs {
		f.legs[i].entries = f.legs[i].entries[:0]
	}
}

// fetchBytesMax returns fetch.max.bytes.
func (h *Handler) fetchBytesMax() int64 { return int64(h.Node.FetchMaxBytes) }
