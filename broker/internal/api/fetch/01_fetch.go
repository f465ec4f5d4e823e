package fetch

import (
	"slices"
	"time"

	"odradek/broker/internal/gate"
	"odradek/broker/internal/session"
	"odradek/core/assert"
	"odradek/core/base/budget"
	"odradek/core/kafka"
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

// fetch is one request in progress, on its connection's shard. Instances are pooled.
type fetch struct {
	handler *Handler
	state   fetchState

	// The request, and what follows from it.
	ticket  session.Ticket
	raw     session.RawRequest
	request wire.FetchRequest
	// limits is the template for each leg's limits, without bytesLeft. bytesMax limits the records of
	// the whole response.
	limits   fetchLimits
	bytesMax int64
	session  sessionLink

	// The partitions. names[i] is the client's name for entries[i].
	entries []fetchEntry
	names   []fetchName
	counts  fetchCounts
	// authorizedAt is the metadata offset at which the entries were authorized.
	authorizedAt kafka.Offset

	// The reads. legs is indexed by shard, and pendingLegs counts those that have not returned.
	legs        []fetchLeg
	pendingLegs int
	// rereads counts the legs that were sent again to fit bytesMax; see size_limit.go.
	rereads int

	// The wait and the response.
	poll  longPoll
	reply reply

	// The fetch's share of the shard's time and memory; see runner.go, wide.go and poll_memory.go.
	class  task.Class
	pass   gate.Pass
	charge budget.Charge
}

// waitReason is what a fetch needs before its next step can run.
type waitReason uint8

const (
	// proceed means that the next step can run now.
	proceed waitReason = iota
	// finished means that there is no next step. The fetch is back in the pool, and must not be used.
	finished
	// needsLegs: a leg is on another shard, or in a task; see leg.go.
	needsLegs
	// needsRecords: the partitions have fewer than min_bytes; see long_poll.go.
	needsRecords
	// needsTask: the next step is too much work for a callback; see runner.go.
	needsTask
	// needsPass: the entries of a wide fetch need memory, and then a task; see wide.go.
	needsPass
	// needsRest: a wide fetch was woken by too few bytes, and pauses; see wide.go.
	needsRest
)

// Begin starts a Fetch request. It never blocks.
func (h *Handler) Begin(k session.Ticket, raw *session.RawRequest) {
	f := h.takeFetch()
	f.enter(opening)
	f.ticket = k
	f.raw = *raw
	f.charge.Owner = raw.Caller.ClientID
	f.poll.began = h.World.Loop.Now()
	f.advance(f.prepareOpen())
}

// advance takes the result of a step, and runs further steps until the fetch has responded or must
// wait. Whatever ends the wait calls advance again.
func (f *fetch) advance(reason waitReason) {
	for reason == proceed {
		reason = f.step(inline{})
	}
	switch reason {
	case finished:
	case needsLegs: // the last one to return continues; see legReturned
	case needsRecords:
		f.wait()
	case needsTask:
		f.advanceInTask()
	case needsPass:
		f.enterGate()
	case needsRest:
		f.rest()
	}
}

// step runs the step of the current state. Each step enters the next state, and returns what the
// fetch needs before it can continue there. r is inline unless the step has requested a task.
func (f *fetch) step(r runner) waitReason {
	switch f.state {
	case opening:
		return f.open(r)
	case loading, reloading:
		return f.load(r)
	case reading:
		return f.startLegs()
	case deciding:
		return f.decide()
	case woken:
		return f.resume()
	case fitting:
		return f.fit()
	case responding:
		return f.respond(r)
	case parked, recalled:
		return f.endParking()
	case resting:
		return f.endRest()
	default:
		assert.Unreachable("a fetch runs no step while it is pooled or waiting")
		return finished
	}
}

// prepareOpen returns what open needs: a task if the request is large, or part of a burst.
func (f *fetch) prepareOpen() waitReason {
	connection := f.ticket.Session
	if !f.hasLargeBody() {
		direct := connection.Follower || f.handler.takeDirect(f.estimateEntries())
		if direct {
			return proceed
		}
	}
	connection.ExemptNode(&f.raw, connection.Follower)
	f.classify()
	return needsTask
}

// open parses and admits the request, and finds its fetch session.
func (f *fetch) open(r runner) waitReason {
	r.pace(f.estimateEntries())
	if err := f.parse(r); err != nil {
		return f.disconnect()
	}
	f.counts.requested = f.request.Entries()
	f.poll.deadline = f.poll.began.Plus(time.Duration(f.request.MaxWaitMillis) * time.Millisecond)
	f.bytesMax = min(int64(f.request.MaxBytes), int64(f.handler.Node.FetchMaxBytes))
	if f.request.IsolationLevel < 0 || f.request.IsolationLevel > 1 {
		return f.rejectEach(r, kafka.ErrUnknownServerError) // as in Kafka
	}

	admitted := f.admit()
	if !admitted {
		return f.rejectThrottled()
	}
	f.limits = fetchLimits{
		committed:   f.request.IsolationLevel == 1,
		follower:    max(f.request.ReplicaID, kafka.NoBroker),
		brokerEpoch: f.request.ReplicaEpoch,
	}
	f.allowFollowerReads()

	if code := f.openSession(r); code != kafka.None {
		return f.reject(code)
	}
	f.classify()
	f.enter(loading)
	return f.prepareLoad()
}

// parse decodes the request.
func (f *fetch) parse(r runner) error {
	f.borrowRequest()
	if f.hasLargeBody() {
		return f.decodeOnWorker(r)
	}
	return f.decode()
}

// decode parses the body in place, so the request refers to its bytes.
func (f *fetch) decode() error {
	if f.state == opening && f.copiesBody() {
		f.raw.Body = slices.Clone(f.raw.Body)
	}
	return f.request.Parse(f.raw.Header.Version, f.raw.Body)
}

// admit applies the client's quota, and reports whether the fetch may have records; see quota.go.
func (f *fetch) admit() bool {
	h := f.handler
	connection := f.ticket.Session
	connection.ExemptNode(&f.raw, f.request.ReplicaID >= 0)
	bucket := f.bucket()
	if bucket == nil {
		return true
	}
	f.bytesMax = min(f.bytesMax, max(1, bucket.Rate.In(h.quotas.Window.Sample())))
	fetchedBefore := connection.NoteFetch()
	return fetchedBefore || bucket.Debt(h.World.Loop.Now()) < session.ThrottleMin
}

// prepareLoad discards any earlier entries, and returns what load needs to build the new ones.
func (f *fetch) prepareLoad() waitReason {
	f.counts.expected = f.countEntries()
	f.clearEntries()
	if !f.handler.isWide(f.counts.expected) {
		return proceed
	}
	f.pass.Release()
	if f.isFollower() {
		return needsTask
	}
	return needsPass
}

// load builds an entry for each partition to read, and divides the entries into legs.
func (f *fetch) load(r runner) waitReason {
	if !f.isAbandoned() {
		f.listEntries(r)
	}
	rejectedBefore := f.counts.rejected
	f.route(r)
	if f.state == loading {
		f.beginBarrier()
	} else if f.counts.rejected > rejectedBefore {
		f.poll.expire() // report a deleted topic immediately
	}
	f.enter(reading)
	return proceed
}

// route assigns each entry to the leg of the shard that owns its partition, or fails it.
func (f *fetch) route(r runner) {
	h := f.handler
	known := shard.Attached[*partitions.TopicRoute](&f.ticket.Session.Fetched)
	f.counts.rejected = 0
	f.authorizedAt = h.Image.Provenance().LastOffset
	for i := range f.entries {
		r.pace(1)
		e, name := &f.entries[i], &f.names[i]
		target, code := f.resolve(known, name)
		if code != kafka.None {
			e.outcome = failedFetch(code)
			e.outcome.unread = code != kafka.ErrNotLeaderOrFollower
			f.shortenFollowerWait()
			f.counts.rejected++
			continue
		}
		e.id = kafka.TopicPartition{Topic: name.id, Partition: name.partition}
		e.shard = target.Shard
		e.local = h.of(target.Hosted)
		f.legs[e.shard].entries = append(f.legs[e.shard].entries, i)
	}
}

// resolve finds and authorizes a partition. If the topic exists, it completes name, which has only
// the topic's name or only its ID. known caches the connection's last topic.
func (f *fetch) resolve(known **partitions.TopicRoute,
	name *fetchName) (*partitions.PartitionRoute, kafka.ErrorCode) {
	h := f.handler
	topic, code := h.partitions.Find(known, f.raw.Header.Version, name.topic, name.id)
	if h.Node.Authorization != nil {
		code = f.authorize(topic, name.topic, code)
	}
	if name.member != nil {
		everExisted := name.member.Resolve(code == kafka.None)
		if everExisted && code == kafka.ErrUnknownTopicID {
			code = kafka.ErrUnknownTopicOrPartition // the topic has been deleted
		}
	}
	if topic != nil {
		name.topic, name.id = topic.NameBytes, topic.ID
	}
	if code != kafka.None {
		return nil, code
	}
	if f.request.ReplicaID >= 0 && h.Node.Cluster == nil {
		return nil, kafka.ErrNotLeaderOrFollower
	}
	target := topic.Partition(name.partition)
	if target == nil {
		return nil, kafka.ErrUnknownTopicOrPartition
	}
	return target, kafka.None
}

// startLegs has each leg read its entries, on its shard.
func (f *fetch) startLegs() waitReason {
	f.sendHeartbeats()
	f.enter(deciding)
	f.pendingLegs = 1 // delays the next step until every leg has been sent
	checkedPerLeg := f.checkedPerLeg()
	for i := range f.legs {
		leg := &f.legs[i]
		if !leg.isNeeded() {
			continue
		}
		leg.limits = f.limits
		leg.limits.bytesLeft = f.bytesMax
		leg.prepareCopies()
		leg.checkedBytesMax = checkedPerLeg
		if f.mayPark(leg) {
			f.beginParking(leg)
		}
		leg.dispatch()
	}
	return f.countDownLegs()
}

// countDownLegs decrements pendingLegs, and returns needsLegs until it reaches zero.
func (f *fetch) countDownLegs() waitReason {
	f.pendingLegs--
	if f.pendingLegs > 0 {
		return needsLegs
	}
	return proceed
}

// legReturned is called on the connection's shard for each finished leg.
func (f *fetch) legReturned() { f.advance(f.countDownLegs()) }

// decide chooses between responding with what the legs have found, and waiting for more.
func (f *fetch) decide() waitReason {
	missed := f.endBarrier()
	if missed {
		return f.readMissed()
	}
	if f.isReady() {
		f.enter(fitting)
		return proceed
	}

	f.shortenThrottledWait()
	hasMemory := f.chargePoll()
	if !hasMemory {
		f.backOff()
		f.enter(fitting)
		return proceed
	}
	f.releaseRecords()
	f.pass.Release()
	if f.mustRest() {
		f.enter(resting)
		return needsRest
	}
	return needsRecords
}

// isReady reports whether to respond now. If only a download from remote storage is missing, it
// first extends the deadline.
func (f *fetch) isReady() bool {
	var available int64
	canGrow := f.hasIdlePartitions()
	for i := range f.entries {
		o := &f.entries[i].outcome
		if o.urgent() {
			return true
		}
		available += o.bytesAvailable
		canGrow = canGrow || !o.unread
	}
	if available == 0 && f.awaitsRemote() {
		f.extendRemoteWait()
		return f.mustRespond()
	}
	return available >= f.minBytes() || !canGrow || f.mustRespond()
}

// minBytes returns min_bytes, capped at max_bytes. Source: Kafka, KafkaApis.handleFetchRequest.
func (f *fetch) minBytes() int64 { return min(int64(f.request.MinBytes), f.bytesMax) }

// mustRespond reports whether the fetch may no longer wait for records.
func (f *fetch) mustRespond() bool {
	connection := f.ticket.Session
	return f.poll.deadline <= f.handler.World.Loop.Now() || connection.Closed || connection.IsWoken()
}

// wait watches the fetch's partitions until one advances or the deadline passes; see wake. A
// partition that has advanced since the last read wakes the fetch immediately.
func (f *fetch) wait() {
	f.enter(waiting)
	f.poll.hasWaited = true
	if f.isEmpty() {
		f.beginWait(f.poll.deadline.Plus(emptyFetchDelay))
	} else {
		f.beginWait(f.poll.deadline)
	}
	for i := range f.legs {
		f.legs[i].beginWatch()
	}
	if f.session.hasActivated() {
		f.wake()
	}
}

// resume ends the wait of a fetch that has been woken.
func (f *fetch) resume() waitReason {
	f.endWait()
	for i := range f.legs {
		f.legs[i].endWatch()
	}
	return f.readAgain()
}

// readAgain repeats the read. If idle partitions have become active, it loads the entries first.
func (f *fetch) readAgain() waitReason {
	f.checkContext()
	if f.session.hasActivated() {
		f.enter(reloading)
		return f.prepareLoad()
	}
	f.enter(reading)
	return proceed
}

// fit reduces the records to the response's size limit.
func (f *fetch) fit() waitReason {
	if leg := f.shrink(); leg != nil {
		f.pendingLegs = 1 // as in startLegs
		leg.dispatch()
		return f.countDownLegs() // and then fit runs again
	}
	f.enter(responding)
	if f.handler.isWide(len(f.entries)) {
		f.legs[f.handler.Index()].pin() // the other legs have pinned their files
		return needsTask
	}
	return proceed
}

// respond sends the response with the entries' outcomes.
func (f *fetch) respond(r runner) waitReason {
	if f.handler.Node.Authorization != nil {
		f.reauthorize(r)
	}
	f.buildResponse(r)
	f.subscribeIdle()
	return f.send(r)
}

// send encodes the response around its records, gives it to the connection, and ends the fetch.
func (f *fetch) send(r runner) waitReason {
	h := f.handler
	if h.Counters != nil {
		f.count(r)
	}
	h.sessions.Scratch = f.encode(r)
	f.session.leave() // leave first: responding may start the session's next request
	f.throttle()
	f.ticket.Respond(f.reply.splice(h.sessions.Scratch, f.entries))
	h.sessions.TrimScratch()
	f.releaseRecords()
	h.recycleFetch(f)
	return finished
}
