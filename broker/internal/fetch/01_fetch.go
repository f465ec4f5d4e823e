package fetch

import (
	"time"

	"odradek/broker/fetchsession"
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/core/wire"
)

// Fetch (key 1) returns whole batches of some partitions, from the page cache
// to the socket without a copy.
//
// A response begins with the batch that holds the offset asked for; the first
// batch of a response is whole whatever its size (KIP-74). One partition gives
// one contiguous range of one segment at a time. A fetch waits until there are
// min_bytes, max_wait is over, the log goes on in a later segment than that of what
// was found, the response is full, or a partition has an error to tell; one that
// nobody knows does not keep a fetch from waiting for the others. Nothing at or above
// the highWatermark is ever sent.
//
// Followers fetch as consumers do, and get what is not committed, too: follow.go. A node that is
// its cluster has none, and answers replica ids with NOT_LEADER_OR_FOLLOWER. Consumers may read
// from a follower: fetch_nearby.go.
//
// Versions: 7 sessions (KIP-227); 9 leader epoch fencing (KIP-320); 11 reading from followers; 12
// diverging epochs (KIP-595); 13 topic ids (KIP-516); 15 replica state; 16
// who leads, if another broker does (KIP-951).

// fetch is one request from its arrival to its answer, on the shard of its
// connection. It is used again for later ones.
type fetch struct {
	handler  *Handler
	ticket   session.Ticket
	raw      session.RawRequest
	request  wire.FetchRequest
	response wire.FetchResponse
	splices  []wire.Splice
	chunks   []env.Chunk

	session *fetchsession.Session
	// incremental responses name only what changed.
	incremental bool
	entries     []fetchEntry
	names       []fetchName
	legs        []fetchLeg
	pendingLegs int
	deadline    kafka.Instant
	timer       *task.Timer
	bytesMax    int64
	// number tells this use of the fetch from others, for messages that may
	// come late.
	number uint64
	// waiting is set while the fetch watches its partitions; woken when it is
	// on the shard's list of those to look again; over when time is.
	waiting, woken, expired bool
	// rereads counts how often cut has had partitions read again.
	rereads int
	// authorizedAt is the offset of the metadata by which the entries were authorized.
	authorizedAt kafka.Offset
}

// fetchName is how the client names an entry, and the session's memory of it.
type fetchName struct {
	topic     []byte
	id        kafka.TopicID
	partition kafka.Partition
	member    *fetchsession.Partition
}

// fetchLeg is the part of a fetch that one shard does. Between its sending and
// its return the leg and its entries belong to that shard.
type fetchLeg struct {
	fetch   *fetch
	handler *Handler
	entries []int
	limits  fetchLimits
	// rereadFrom is the entry from which on the leg is to read again, for less: see fetch.cut.
	// It is never the first; 0 is for none.
	rereadFrom int
}

// Begin takes a request in; what has to wait is kept in the fetch.
func (s *Handler) Begin(k session.Ticket, held *session.RawRequest) {
	f := s.takeFetch()
	f.ticket, f.raw = k, *held
	if err := f.request.Parse(held.Header.Version, held.Body); err != nil {
		s.recycleFetch(f)
		k.Disconnect()
		return
	}
	f.deadline = s.World.Loop.Now().Plus(time.Duration(f.request.MaxWaitMillis) * time.Millisecond)
	f.bytesMax = min(int64(f.request.MaxBytes), s.fetchBytesMax())
	if f.request.IsolationLevel < 0 || f.request.IsolationLevel > 1 {
		f.rejectEach(kafka.ErrUnknownServerError) // as Kafka answers it
		return
	}
	if !f.admit() {
		return
	}
	if code := f.openSession(); code != kafka.None {
		f.reject(code)
		return
	}
	f.route()
	f.read()
}

// reject answers with an error of the whole request.
func (f *fetch) reject(code kafka.ErrorCode) {
	f.entries, f.names = f.entries[:0], f.names[:0]
	f.response.Reset()
	f.response.Error = code
	f.send()
}

// rejectEach is refuse for an error that versions without topic ids are told
// for each partition, too. No session is opened or looked at.
func (f *fetch) rejectEach(code kafka.ErrorCode) {
	if f.raw.Header.Version >= 13 {
		f.reject(code)
		return
	}
	f.listRequest()
	for i := range f.entries {
		f.entries[i].outcome = failedFetch(code)
		f.entries[i].outcome.unread = true
	}
	f.respond()
	f.response.Error = code
	f.send()
}

// route finds where each entry's partition is.
func (f *fetch) route() {
	for i := range f.entries {
		e, name := &f.entries[i], &f.names[i]
		route, code := f.routeOf(name)
		if f.handler.Node.Authorization != nil {
			code = f.authorize(route, name.topic, code)
		}
		if name.member != nil && name.member.Resolve(code == kafka.None) &&
			code == kafka.ErrUnknownTopicID {
			code = kafka.ErrUnknownTopicOrPartition // the session has seen its name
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
			continue
		}
		e.id = kafka.TopicPartition{Topic: route.ID, Partition: name.partition}
		e.shard, e.local = target.Shard, f.handler.of(target.Hosted)
		f.legs[e.shard].entries = append(f.legs[e.shard].entries, i)
	}
}

// routeOf finds an entry's topic as the request's version names it.
func (f *fetch) routeOf(name *fetchName) (*partitions.TopicRoute, kafka.ErrorCode) {
	known := shard.Attached[*partitions.TopicRoute](&f.ticket.Session.Fetched)
	if f.raw.Header.Version >= 13 {
		if route := f.handler.partitions.FindID(known, name.id); route != nil {
			return route, kafka.None
		}
		return nil, kafka.ErrUnknownTopicID
	}
	if route := f.handler.partitions.FindName(known, name.topic); route != nil {
		return route, kafka.None
	}
	return nil, kafka.ErrUnknownTopicOrPartition
}

// read has every shard look at its partitions, and goes on in legDone.
func (f *fetch) read() {
	self := f.handler.Index()
	f.pendingLegs = 1
	for i := range f.legs {
		leg := &f.legs[i]
		if len(leg.entries) == 0 {
			continue
		}
		f.pendingLegs++
		leg.limits = fetchLimits{bytesLeft: f.bytesMax, committed: f.request.IsolationLevel == 1,
			follower: max(f.request.ReplicaID, kafka.NoBroker), brokerEpoch: f.request.ReplicaEpoch}
		f.allowFollowerReads(&leg.limits)
		if i == self {
			leg.begin(f.handler)
		} else {
			f.handler.World.Shards.Send(i, leg)
		}
	}
	f.legDone()
}

// begin looks at a leg's partitions, on the shard that owns them.
func (leg *fetchLeg) begin(s *Handler) {
	leg.handler = s
	if leg.rereadFrom > 0 {
		if leg.reread(s) {
			s.World.Loop.Spawn("cold fetch", leg.readCold)
		} else {
			leg.finish()
		}
		return
	}
	cold := false
	left := leg.limits
	for _, i := range leg.entries {
		e := &leg.fetch.entries[i]
		hosted := leg.partitionOf(e)
		if hosted == nil {
			e.outcome = failedFetch(s.partitions.AbsentCode(e.id))
			continue
		}
		hosted.read(e, left, left.bytesLeft == leg.limits.bytesLeft)
		left.bytesLeft -= e.outcome.bytes()
		cold = cold || e.outcome.cold
	}
	if cold {
		leg.pin()
		s.World.Loop.Spawn("cold fetch", leg.readCold)
		return
	}
	leg.finish()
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

// readCold brings into memory what a leg's partitions have to send, then goes home. After reread
// it is about those that were read again, none of which is the response's first.
func (leg *fetchLeg) readCold(t *task.Task) {
	left := leg.limits
	for _, i := range leg.entries {
		if i < leg.rereadFrom {
			continue
		}
		e := &leg.fetch.entries[i]
		if e.outcome.cold {
			first := leg.rereadFrom == 0 && left.bytesLeft == leg.limits.bytesLeft
			if hosted := leg.partitionOf(e); hosted != nil {
				hosted.readCold(t, e, left, first)
			} else {
				e.outcome.drop()
				e.outcome = failedFetch(leg.handler.partitions.AbsentCode(e.id))
			}
		}
		left.bytesLeft -= e.outcome.bytes()
	}
	leg.rereadFrom = 0
	leg.finish()
}

// finish returns the leg to the connection's shard. Files are pinned unless they are
// sent at once: retention or compaction may close them meanwhile.
func (leg *fetchLeg) finish() {
	f := leg.fetch
	if !leg.isOnlyLocalLeg() {
		leg.pin()
	}
	if leg.handler == f.handler {
		f.legDone()
		return
	}
	leg.handler.World.Shards.Send(f.handler.Index(), fetchLegDone{leg})
}

// isOnlyLocalLeg reports whether the fetch has no other legs, and this one is at home.
func (leg *fetchLeg) isOnlyLocalLeg() bool {
	for i := range leg.fetch.legs {
		if other := &leg.fetch.legs[i]; other != leg && len(other.entries) > 0 {
			return false
		}
	}
	return leg.handler == leg.fetch.handler
}

// pin keeps the files of what was found open until it was sent.
func (leg *fetchLeg) pin() {
	for _, i := range leg.entries {
		leg.fetch.entries[i].outcome.pin()
	}
}

// fetchLegDone brings a leg home from another shard.
type fetchLegDone struct{ leg *fetchLeg }

func (d fetchLegDone) arrive() { d.leg.fetch.legDone() }

// legDone answers or waits once no leg is away.
func (f *fetch) legDone() {
	f.pendingLegs--
	if f.pendingLegs > 0 {
		return
	}
	if f.rereads > 0 || f.isReady() {
		f.finish()
		return
	}
	f.unpin()
	f.wait()
}

// isReady reports whether what was found is to be sent now. A fetch that wants more than it
// takes is content with what it takes. Source: Kafka, KafkaApis.handleFetchRequest.
func (f *fetch) isReady() bool {
	total, known := int64(0), false
	for i := range f.entries {
		o := &f.entries[i].outcome
		if o.urgent() {
			return true
		}
		total += o.bytesAvailable
		known = known || !o.unread
	}
	return total >= min(int64(f.request.MinBytes), f.bytesMax) || f.expired || !known ||
		f.deadline <= f.handler.World.Loop.Now() || f.ticket.Session.Closed
}

// finish sends what was found.
func (f *fetch) finish() {
	if f.shrink() {
		return
	}
	if f.handler.Node.Authorization != nil {
		f.reauthorize()
	}
	f.trim()
	f.respond()
	f.send()
}

// trim keeps the response within its limit: legs of several shards each had all
// of it, and each gave its first batch whole, since which of them is the
// response's first shows only now. What doesn't fit, even after cut, is left for the next
// fetch.
func (f *fetch) trim() {
	left := f.bytesMax
	hasRecords := false
	for i := range f.entries {
		o := &f.entries[i].outcome
		if hasRecords && o.bytes() > min(left, int64(f.entries[i].bytesMax)) {
			o.drop()
		}
		left -= o.bytes()
		hasRecords = hasRecords || o.bytes() > 0
	}
}

// respond copies the entries' outcomes into the response. What an incremental one leaves out does
// not part a topic's partitions: they are told together unless another topic's come between.
// Source: Kafka, FetchResponse.toMessage.
func (f *fetch) respond() {
	r := &f.response
	r.Reset()
	if f.session != nil {
		r.SessionID = f.session.ID()
	}
	var topic *fetchName
	for i := range f.entries {
		name, o := &f.names[i], &f.entries[i].outcome
		omit := name.member != nil && !f.recordInSession(name.member, o)
		if topic == nil ||
			!omit && (topic.id != name.id || string(topic.topic) != string(name.topic)) {
			topic = name
			r.AddTopic(name.topic, name.id)
		}
		p := r.AddPartition(name.partition)
		p.Error, p.Omit = o.code, omit
		if o.redirected {
			p.PreferredReadReplica = o.preferred
		}
		if o.code == kafka.ErrNotLeaderOrFollower || o.code == kafka.ErrFencedLeaderEpoch {
			hints := session.LeaderHints{Session: f.ticket.Session, Endpoints: &r.NodeEndpoints}
			p.CurrentLeader = hints.LeaderOf(f.entries[i].id)
		}
		p.HighWatermark, p.LastStableOffset = o.highWatermark, o.lastStableOffset
		p.LogStartOffset = o.logStartOffset
		p.RecordsBytes = int32(o.bytes())
		if p.Aborted = o.aborted; p.Aborted == nil &&
			(o.unread || f.request.IsolationLevel == 1 && o.code == kafka.None) {
			p.Aborted = noneAborted()
		}
		if o.diverging {
			p.DivergingEpoch = wire.EpochEndOffset{Epoch: o.divergingEpoch, EndOffset: o.divergingEnd}
		}
	}
}

// recordInSession has the session remember what a partition is answered with, and reports whether the
// response names it.
func (f *fetch) recordInSession(p *fetchsession.Partition, o *fetchOutcome) bool {
	changed := f.session.Tell(p, fetchsession.Answered{Error: o.code, HighWatermark: o.highWatermark,
		LogStartOffset: o.logStartOffset, Bytes: o.bytes(), Always: o.diverging || o.redirected})
	return changed || !f.incremental
}

// noneAborted is the empty list, which is not null. It costs no allocation.
func noneAborted() []wire.AbortedTransaction { return []wire.AbortedTransaction{} }

// send encodes the response around its records and gives it to the connection.
func (f *fetch) send() {
	s, header := f.handler, f.raw.Header
	s.sessions.Scratch, f.splices = f.response.AppendFrame(
		s.sessions.Scratch[:0], f.splices[:0], header.Version, header.CorrelationID)
	f.throttle()
	if s.Counters != nil {
		f.count()
	}
	f.chunks = f.chunks[:0]
	at := 0
	for _, splice := range f.splices {
		records := &f.entries[splice.Partition].outcome.records
		f.chunks = append(f.chunks, env.Chunk{Bytes: s.sessions.Scratch[at:splice.At]},
			env.Chunk{File: records.File, Position: records.Position, Length: records.Length})
		at = splice.At
	}
	if at < len(s.sessions.Scratch) {
		f.chunks = append(f.chunks, env.Chunk{Bytes: s.sessions.Scratch[at:]})
	}
	f.ticket.Respond(f.chunks)
	s.sessions.TrimScratch()
	f.unpin()
	s.recycleFetch(f)
}

// unpin lets go of the files.
func (f *fetch) unpin() {
	for i := range f.entries {
		f.entries[i].outcome.unpin()
	}
}

func (o *fetchOutcome) pin() {
	if !o.pinned && o.records.Length > 0 {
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

// drop takes the records out of an outcome.
func (o *fetchOutcome) drop() {
	o.unpin()
	o.records, o.aborted = log.Range{}, nil
}

// takeFetch returns a fetch to use, an old one where there is one.
func (s *Handler) takeFetch() *fetch {
	var f *fetch
	if n := len(s.idleFetches); n > 0 {
		f = s.idleFetches[n-1]
		s.idleFetches = s.idleFetches[:n-1]
	} else {
		f = &fetch{handler: s, legs: make([]fetchLeg, s.World.Shards.Count())}
		for i := range f.legs {
			f.legs[i].fetch = f
		}
		f.timer = s.World.Loop.NewTimer(f.Expire)
	}
	s.fetches++
	f.number = s.fetches
	return f
}

func (s *Handler) recycleFetch(f *fetch) {
	f.timer.Stop()
	f.raw.Frame.Release()
	f.raw, f.ticket, f.session = session.RawRequest{}, session.Ticket{}, nil
	f.incremental, f.waiting, f.woken, f.expired = false, false, false, false
	f.rereads = 0
	clear(f.entries)
	clear(f.names)
	clear(f.chunks)
	f.entries, f.names, f.chunks = f.entries[:0], f.names[:0], f.chunks[:0]
	for i := range f.legs {
		f.legs[i].entries = f.legs[i].entries[:0]
	}
	f.number = 0
	if len(s.idleFetches) < shard.PooledRequestsMax && cap(f.entries) <= shard.PooledEntriesMax {
		s.idleFetches = append(s.idleFetches, f)
	}
}

// fetchBytesMax is the broker's bound on the records of one response.
func (s *Handler) fetchBytesMax() int64 { return int64(s.Node.FetchMaxBytes) }
