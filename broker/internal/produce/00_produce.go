package produce

import (
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/broker/stats"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/wire"
	"odradek/replica"
)

// Produce (key 0) appends one batch to each requested partition.
//
// Acknowledged records are on disk: acks=1 waits for the leader's flush, and acks=all for the high
// watermark. With flush.policy=background the page cache is enough, as in Kafka. acks=0 has no
// response, and an error closes the connection.
//
// Requests of one connection overlap and share a group commit. Each partition appends them in
// request order. Batches are decoded only if the topic's config requires it.
//
// A transaction's first batch waits for verification by the coordinator (transactional.go). A
// transactional batch without a transactional ID fails with TRANSACTIONAL_ID_AUTHORIZATION_FAILED.
// A request for partitions that are being created is retried once (new_topic.go).
//
// Version 3 requires batch format v2. Version 7 adds zstd (KIP-110), v8 per-record errors
// (KIP-467), and v10 leader hints (KIP-951). From version 12, partitions join the transaction
// implicitly (KIP-890). Version 13 adds topic IDs (KIP-516). Versions 0 to 2 are advertised but
// rejected; see wire.Table.

// produce is the state of one request, on its connection's shard. Instances are pooled.
type produce struct {
	handler   *Handler
	ticket    session.Ticket
	header    wire.RequestHeader
	frame     *env.Frame
	bodyBytes int
	request   wire.ProduceRequest
	// response.Partitions[i] is the outcome of entries[i]. A leg's shard owns the outcomes of its
	// entries until it returns the leg.
	response wire.ProduceResponse
	entries  []produceEntry
	// legs is indexed by shard. Legs without entries are unused.
	legs []produceLeg
	// pendingLegs counts the legs that have not returned.
	pendingLegs int
	responded   bool
	// retried is set on the second attempt; see shouldRetry.
	retried  bool
	deadline kafka.Instant
	// timeQuota is copied from session.RawRequest.
	timeQuota *quota.Limit
	// sample is the request's share of the connection's backpressure window.
	sample session.WindowSample
	// prev and next link the requests that are checked for timeouts.
	prev, next *produce
}

// produceEntry is one partition of a request.
type produceEntry struct {
	shard int
	// id is zero for a partition that is not known.
	id kafka.TopicPartition
	// local is the partition if the connection's shard owns it, and nil otherwise.
	local   *partition
	records []byte
	// pending is set until the batch is acknowledged or rejected. The other results, such as the base
	// offset, are known as soon as the batch is appended.
	pending bool
	// reachedLeader is set once the leader check has passed. Until then nothing was appended.
	reachedLeader bool
	// spaceNeeded is the journal space in bytes that the append waits for, or 0.
	spaceNeeded int
	// large is set if validation would take too long for the event loop. verdict is the saved result
	// of validation, or nil.
	large   bool
	verdict *batch.Verdict
	// unverified is set if the append must wait for a transaction verification. verified is set once
	// that verification has succeeded.
	unverified, verified bool
	// verifiedIn is the partition's LeadershipsLost at the time of the verification.
	verifiedIn int
}

// produceLeg is the part of a request for one shard. That shard owns the leg and its entries until
// it returns the leg.
type produceLeg struct {
	produce *produce
	handler *Handler
	entries []int
	// next is the number of entries that have been started.
	next int
	// paused is set once the leg has called pauseConnection.
	paused bool
	// waiting counts the unfinished entries, plus one while begin runs or the leg is paced.
	waiting int
	// index is the leg's position in Handler.remoteLegs, or the constant unlisted. The leg has its own
	// deadline because each shard has its own clock. timeoutSent is set once legTimedOut was sent.
	index       int
	deadline    kafka.Instant
	timeoutSent bool
	// returned is set when the leg is done. Only the connection's shard sets it. late holds the leg's
	// outcomes as of the timeout.
	returned bool
	late     []lateOutcome
}

// Begin starts a Produce request. It never blocks.
func (h *Handler) Begin(k session.Ticket, raw *session.RawRequest) {
	p := h.takeProduce()
	p.ticket, p.header, p.frame = k, raw.Header, raw.Frame
	p.responded, p.retried, p.timeQuota = false, false, raw.TimeQuota
	if err := p.request.Parse(raw.Header.Version, raw.Body); err != nil {
		h.recycleProduce(p)
		k.Disconnect()
		return
	}
	p.bodyBytes = len(raw.Body)
	p.collect()
	p.sample = k.Session.EnterWindow(len(raw.Body))
	p.deadline = h.World.Loop.Now().Plus(p.timeout())
	h.sendLegs(p)
}

// sendLegs starts each leg on its shard.
func (h *Handler) sendLegs(p *produce) {
	p.pendingLegs = 1 // delays the response until every leg has been sent
	for i := range p.legs {
		if len(p.legs[i].entries) > 0 {
			p.pendingLegs++
		}
	}
	for i := range p.legs {
		leg := &p.legs[i]
		leg.returned, leg.timeoutSent, leg.late, leg.index = false, false, nil, unlisted
		switch {
		case len(leg.entries) == 0:
		case i == h.Index():
			leg.begin(h)
		default:
			h.World.Shards.Send(i, leg)
		}
	}
	p.legDone()
	if !p.responded {
		h.trackTimeout(p)
	}
}

// collect authorizes the request's partitions and assigns them to legs. An unauthorized transaction
// fails on every partition.
func (p *produce) collect() {
	authorizes := p.handler.Node.Authorization != nil
	forbidden := p.request.TransactionalID == nil && p.hasTransactional() ||
		authorizes && p.deniesTransaction()
	for t := range p.request.Topics {
		topic := &p.request.Topics[t]
		if len(topic.Partitions) == 0 {
			continue // Kafka also omits it from the response
		}
		route, code := p.route(topic)
		if forbidden {
			code = kafka.ErrTransactionalIDAuthorizationFailed
		} else if authorizes {
			code = p.ticket.Session.AuthorizeTopic(wire.KeyProduce, route.Name(), topic.Name, code)
		}
		p.response.AddTopic(topic.Name, topic.TopicID)
		for i := range topic.Partitions {
			requested := &topic.Partitions[i]
			outcome := p.response.AddPartition(requested.Partition)
			e := p.addEntry()
			e.records = requested.Records
			if code != kafka.None {
				outcome.Error = code
				continue
			}
			target := route.Partition(requested.Partition)
			if target == nil {
				outcome.Error = kafka.ErrUnknownTopicOrPartition
				continue
			}
			if p.request.Acks < -1 || p.request.Acks > 1 {
				outcome.Error = kafka.ErrInvalidRequiredAcks
				continue
			}
			if route.Internal && string(p.header.ClientID) != adminClientID {
				outcome.Error = kafka.ErrInvalidTopicException
				continue
			}
			e.shard, e.local = target.Shard, p.handler.stateOf(target.Hosted)
			e.id.Topic, e.id.Partition = route.ID, requested.Partition
			e.pending = true
			p.legs[e.shard].entries = append(p.legs[e.shard].entries, len(p.entries)-1)
		}
	}
}

// adminClientID is the client.id that may write to internal topics. Kafka's repair tools use it.
const adminClientID = "__admin_client"

// addEntry extends entries by one element, which resetEntries has already zeroed. Using append
// would copy the entry twice.
func (p *produce) addEntry() *produceEntry {
	n := len(p.entries)
	if n == cap(p.entries) {
		p.entries = append(p.entries, produceEntry{})
	}
	p.entries = p.entries[:n+1]
	return &p.entries[n]
}

// route looks up a topic by name or ID, depending on the request version.
func (p *produce) route(topic *wire.ProduceTopic) (*partitions.TopicRoute, kafka.ErrorCode) {
	known := shard.Attached[*partitions.TopicRoute](&p.ticket.Session.Produced)
	if p.header.Version >= 13 {
		if route := p.handler.partitions.FindID(known, topic.TopicID); route != nil {
			return route, kafka.None
		}
		return nil, kafka.ErrUnknownTopicID
	}
	if route := p.handler.partitions.FindName(known, topic.Name); route != nil {
		return route, kafka.None
	}
	return nil, kafka.ErrUnknownTopicOrPartition
}

// hasTransactional reports whether any batch is transactional, which requires an authorized
// transactional ID. Malformed batches are rejected later.
func (p *produce) hasTransactional() bool {
	for t := range p.request.Topics {
		for i := range p.request.Topics[t].Partitions {
			b := batch.Batch(p.request.Topics[t].Partitions[i].Records)
			if len(b) >= batch.HeaderSize && b.Magic() == batch.MagicV2 && b.IsTransactional() {
				return true
			}
		}
	}
	return false
}

// begin appends a leg's entries, on the shard that owns the partitions.
func (leg *produceLeg) begin(h *Handler) {
	leg.handler = h
	leg.waiting = 1
	leg.next = 0
	leg.paused = false
	queued := len(h.paced) > 0 && h.paced[leg.produce.ticket.Session] != nil
	if !queued && (h == leg.produce.handler || !h.World.Loop.Overloaded()) {
		leg.appendInline(h)
	}
	if leg.next < len(leg.entries) {
		h.pace(leg)
	}
	if leg.waiting > 1 && h != leg.produce.handler {
		h.listRemoteLeg(leg)
	}
	leg.entryDone()
}

// startNext appends or queues e, the leg's next entry.
func (leg *produceLeg) startNext(h *Handler, e *produceEntry, hosted *partition) {
	i := leg.entries[leg.next]
	leg.next++
	queue := h.queueOf(e, hosted)
	waits := len(h.delayed[queue]) > 0 || (hosted != nil && hosted.isCongested(e))
	if waits || !leg.appendEntry(h, i, hosted) {
		leg.delayUnlessStalled(i, hosted, queue)
	}
}

// delayUnlessStalled queues an entry, or rejects it if its disk is stalled. That queue may never
// advance, and a timeout would not send the client to the partition's next leader.
func (leg *produceLeg) delayUnlessStalled(i int, hosted *partition, queue int) {
	if hosted == nil || hosted.Retired || !hosted.IsUnresponsive() {
		leg.handler.delayProduce(leg, i, queue)
		return
	}
	leg.appendTo(hosted, i) // which only sets the error
}

// isCongested reports whether an entry must wait for journal space, or for the next turn.
func (p *partition) isCongested(e *produceEntry) bool {
	return p.awaitsTurn() || p.Log.Paused() ||
		p.handler.Node.FlushDurable && p.Log.Ready(len(e.records)) == journal.ErrCongested
}

// appendEntry appends or queues one entry. It returns false if the entry must wait for journal
// space. That can happen despite an earlier isCongested check, if validation has rebuilt the batch
// and made it larger.
func (leg *produceLeg) appendEntry(h *Handler, i int, hosted *partition) (done bool) {
	p := leg.produce
	e := &p.entries[i]
	if hosted == nil || hosted.Retired {
		p.response.Partitions[i].Error, e.pending = h.partitions.AbsentCode(e.id), false
		return true
	}
	if hosted.deferred > 0 || !leg.appendTo(hosted, i) && e.large {
		h.deferProduce(leg, i, hosted)
		return true
	}
	if e.unverified {
		h.queueForVerification(leg, i, hosted)
		return true
	}
	return e.spaceNeeded == 0
}

// appendTo appends an entry to an open partition, bypassing the shard's queues, and registers for
// its acknowledgement. It returns false if the entry needs journal space, validation on a worker,
// or verification.
func (leg *produceLeg) appendTo(hosted *partition, i int) (done bool) {
	p := leg.produce
	e, outcome := &p.entries[i], &p.response.Partitions[i]
	queued := len(hosted.queues) > 0 && !e.verified && hosted.queues[p.ticket.Session].entries > 0
	next, done := hosted.produce(leg.handler, e, &p.header, p.request.Acks, queued, outcome)
	if !done {
		return false
	}
	e.verdict = nil // it may hold a copy of the batch
	all := p.request.Acks == -1
	e.pending = outcome.Error == kafka.None && p.request.Acks != 0 && next > hosted.acknowledged(all)
	if !e.pending {
		return true
	}
	leg.waiting++
	if all {
		hosted.AwaitHighWatermark(next, leg, i)
	} else {
		hosted.AwaitFlushed(next, leg, i)
	}
	return true
}

// Acknowledged implements replica.AckWaiter. If the ISR has shrunk below min.insync.replicas, the
// batch could be lost, so the client gets a retriable error.
func (leg *produceLeg) Acknowledged(tag int) {
	e := &leg.produce.entries[tag]
	if e.pending = false; leg.produce.request.Acks == -1 {
		hosted := e.local
		if hosted == nil || hosted.Retired {
			hosted = leg.handler.get(e.id)
		}
		if hosted != nil && hosted.UnderMinISR() {
			leg.produce.response.Partitions[tag].Fail(kafka.ErrNotEnoughReplicasAfterAppend)
		}
	}
	leg.entryDone()
}

// Abandoned implements replica.AckWaiter: the partition was deleted, failed or lost leadership
// before the acknowledgement. The batch may or may not survive.
func (leg *produceLeg) Abandoned(tag int) {
	leg.produce.response.Partitions[tag].Fail(kafka.ErrNotLeaderOrFollower)
	leg.produce.entries[tag].pending = false
	leg.entryDone()
}

var _ replica.AckWaiter = (*produceLeg)(nil)

func (leg *produceLeg) entryDone() {
	assert.That(leg.waiting > 0, "a leg counts its unfinished entries")
	leg.waiting--
	if leg.waiting > 0 {
		return
	}
	origin := leg.produce.handler
	if leg.handler == origin {
		leg.returned = true
		leg.produce.legDone()
		return
	}
	leg.handler.unlistRemoteLeg(leg)
	leg.handler.World.Shards.Send(origin.Index(), produceLegDone{leg})
}

// produceLegDone returns a leg to the connection's shard.
type produceLegDone struct{ leg *produceLeg }

func (d produceLegDone) arrive() {
	d.leg.returned = true
	d.leg.produce.legDone()
}

func (p *produce) legDone() {
	p.pendingLegs--
	if p.pendingLegs > 0 {
		return
	}
	if !p.responded && p.shouldRetry() {
		p.handler.retry(p)
		return
	}
	if !p.responded {
		p.respond()
	}
	p.handler.untrackTimeout(p)
	p.handler.recycleProduce(p)
}

// respond sends the response after all legs have returned.
func (p *produce) respond() {
	p.responded = true
	p.leaveWindowWhenReplicated()
	if p.handler.Counters != nil {
		p.count(&p.response)
	}
	if p.request.Acks != 0 {
		p.send(&p.response)
		return
	}
	for i := range p.response.Partitions {
		if p.response.Partitions[i].Error != kafka.None {
			p.ticket.Disconnect()
			return
		}
	}
	p.ticket.SkipResponse()
}

func (p *produce) send(response *wire.ProduceResponse) {
	h, header := p.handler, &p.header
	if p.needsLeaderHints(response) {
		p.addLeaderHints(response)
	}
	response.ThrottleMillis = p.ticket.Session.ThrottleMillis()
	h.sessions.Scratch = response.AppendFrame(h.sessions.Scratch[:0], header.Version,
		header.CorrelationID)
	h.sessions.RespondScratch(p.ticket)
}

// needsLeaderHints reports whether a partition failed with NOT_LEADER_OR_FOLLOWER.
func (p *produce) needsLeaderHints(response *wire.ProduceResponse) bool {
	for i := range response.Partitions {
		if response.Partitions[i].Error == kafka.ErrNotLeaderOrFollower {
			return true
		}
	}
	return false
}

// takeProduce returns a produce from the pool, or a new one.
func (h *Handler) takeProduce() *produce {
	if n := len(h.idleProduces); n > 0 {
		p := h.idleProduces[n-1]
		h.idleProduces = h.idleProduces[:n-1]
		return p
	}
	p := &produce{handler: h, legs: make([]produceLeg, h.World.Shards.Count())}
	for i := range p.legs {
		p.legs[i].produce = p
	}
	return p
}

func (h *Handler) recycleProduce(p *produce) {
	p.frame.Release()
	p.frame, p.header, p.ticket = nil, wire.RequestHeader{}, session.Ticket{}
	p.resetEntries()
	if len(h.idleProduces) < shard.PooledRequestsMax && cap(p.entries) <= shard.PooledEntriesMax {
		h.idleProduces = append(h.idleProduces, p)
	}
}

// resetEntries undoes collect.
func (p *produce) resetEntries() {
	p.response.Reset()
	clear(p.entries)
	p.entries = p.entries[:0]
	for i := range p.legs {
		p.legs[i].entries = p.legs[i].entries[:0]
	}
}

// deniesTransaction reports whether the request has transactional batches and the caller is not
// authorized for the transactional ID.
func (p *produce) deniesTransaction() bool {
	s, id := p.ticket.Session, p.request.TransactionalID
	return id != nil && p.hasTransactional() &&
		!s.MayProduceAs(id)
}

// addLeaderHints adds the current leaders to a response (KIP-951).
func (p *produce) addLeaderHints(response *wire.ProduceResponse) {
	hints := session.LeaderHints{Session: p.ticket.Session, Endpoints: &response.NodeEndpoints}
	for i := range response.Partitions {
		if response.Partitions[i].Error == kafka.ErrNotLeaderOrFollower {
			response.Partitions[i].CurrentLeader = hints.LeaderOf(p.entries[i].id)
		}
	}
}

// count records each partition's outcome in the metrics.
func (p *produce) count(response *wire.ProduceResponse) {
	h := p.handler
	for i := range response.Partitions {
		topic := p.entries[i].id.Topic
		h.partitions.CountTraffic(topic, stats.Produces, 1)
		if code := response.Partitions[i].Error; code != kafka.None {
			h.partitions.CountTraffic(topic, stats.FailedProduces, 1)
			h.Counters.Requests.Of(wire.KeyProduce).CountError(code)
		}
	}
}
