package produce

import (
	"time"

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

// Produce (key 0) appends one batch to each of some partitions.
//
// What is acknowledged is on disk: acks=1 and acks=all both wait until the
// batch is below the highWatermark, which is flushed. With
// flush.policy=background the page cache is enough, as in Kafka. acks=0 has no
// answer; an error then closes the connection.
//
// Requests of one connection overlap, and share a group commit; appends of one
// partition are in the order of the connection's requests. Batches are not
// decoded on the way unless the topic's configuration asks for it.
//
// The first batch of a transaction waits until its coordinator has said that the partition is in
// it: see transaction_entry.go. A transactional batch is TRANSACTIONAL_ID_AUTHORIZATION_FAILED if
// the request names no transactional id. A request for partitions that are just being made may be
// tried twice: see await_new_topic.go.
//
// Versions: 3 batch format v2 only; 7 zstd (KIP-110); 8 per-record errors (KIP-467); 10 who leads,
// if another broker does (KIP-951); 12 the partition enters the transaction by itself (KIP-890); 13
// topic ids (KIP-516). 0 to 2 are advertised and refused, see wire.Table.

// produce is one request from its arrival to its answer, on the shard of its
// connection. It is used again for later ones.
type produce struct {
	handler *Handler
	ticket  session.Ticket
	header  wire.RequestHeader
	frame   *env.Frame
	request wire.ProduceRequest
	// response has the outcome of entry i as its partition i. What the shard of a
	// leg says is written there: between the leg's sending and its return, that is
	// the other shard's memory.
	response wire.ProduceResponse
	entries  []produceEntry
	// legs has one place a shard; those without entries take no part.
	legs []produceLeg
	// pendingLegs is how many legs have not come back.
	pendingLegs int
	responded   bool
	// retried is set for its second try, see shouldRetry.
	retried  bool
	deadline kafka.Instant
	// timeQuota is RawRequest.timed.
	timeQuota *quota.Limit
	// sample is its part in the connection's produceWindow.
	sample session.WindowSample
	// the list of requests that wait, for the sweep
	prev, next *produce
}

// produceEntry is one partition of a request.
type produceEntry struct {
	shard int
	// id is zero for a partition that is not known.
	id kafka.TopicPartition
	// local is the partition when it is on the connection's own shard.
	local   *partition
	records []byte
	// pending is set until the batch is acknowledged or refused. If it has been
	// appended, the rest of its outcome is known already.
	pending bool
	// reachedLeader is set once it has found its partition led by this node: before that nothing is appended.
	reachedLeader bool
	// spaceNeeded is not zero when nothing was done since the journal has no room:
	// the bytes to wait for.
	spaceNeeded int
	// large is set when nothing was done since a look at the batch's records takes longer than
	// a shard's turn may. verdict is what came of it beside the shard, nil before that.
	large   bool
	verdict *batch.Verdict
	// unverified is set when nothing was done since the producer has not entered its transaction here,
	// entered when it has.
	unverified, verified bool
	// verifiedIn is the partition's LeadershipsLost at that time.
	verifiedIn int
}

// produceLeg is the part of a request that one shard does. Between its sending
// and its return the leg and its entries belong to that shard.
type produceLeg struct {
	produce *produce
	handler *Handler
	entries []int
	// waiting is how many entries are appended and not acknowledged, plus one
	// while the leg is being begun.
	waiting int
	// index is where the leg is in its shard's remoteLegs; unlisted if it is not.
	// It has a deadline of its own, since every shard has a clock of its own;
	// told is set when its own shard was told that its time is over.
	index       int
	deadline    kafka.Instant
	timeoutSent bool
	// returned is set, by the connection's shard only, when the leg has come home; late
	// holds what it had come to when the request's time was over.
	returned bool
	late     []lateOutcome
}

// Begin takes a request in. It never waits: what has to wait is kept in
// the produce.
func (s *Handler) Begin(k session.Ticket, held *session.RawRequest) {
	p := s.takeProduce()
	p.ticket, p.header, p.frame = k, held.Header, held.Frame
	p.responded, p.retried, p.timeQuota = false, false, held.TimeQuota
	if err := p.request.Parse(held.Header.Version, held.Body); err != nil {
		s.recycleProduce(p)
		k.Disconnect()
		return
	}
	p.collect()
	p.sample = k.Session.EnterWindow(len(held.Body))
	p.deadline = s.World.Loop.Now().Plus(time.Duration(p.request.TimeoutMillis) * time.Millisecond)
	s.sendLegs(p)
}

// sendLegs has each shard begin its part of a request.
func (s *Handler) sendLegs(p *produce) {
	p.pendingLegs = 1 // keeps the answer back until every leg has been sent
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
		case i == s.Index():
			leg.begin(s)
		default:
			s.World.Shards.Send(i, leg)
		}
	}
	p.legDone()
	if !p.responded {
		s.trackTimeout(p)
	}
}

// collect lists the request's partitions and divides them among the shards.
// Transactions that are not allowed are answered for each partition.
func (p *produce) collect() {
	authorizes := p.handler.Node.Authorization != nil
	forbidden := p.request.TransactionalID == nil && p.hasTransactional() ||
		authorizes && p.deniesTransaction()
	for t := range p.request.Topics {
		topic := &p.request.Topics[t]
		if len(topic.Partitions) == 0 {
			continue // Kafka leaves it out of the answer, too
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
			e.shard, e.local = target.Shard, p.handler.of(target.Hosted)
			e.id.Topic, e.id.Partition = route.ID, requested.Partition
			e.pending = true
			p.legs[e.shard].entries = append(p.legs[e.shard].entries, len(p.entries)-1)
		}
	}
}

// adminClientID is the client.id by which Kafka knows those who may write to its own
// topics: its tools that repair them.
const adminClientID = "__admin_client"

// addEntry lengthens the list of entries by one, which is empty: resetEntries
// has cleared it. Appending a whole entry would move it through memory twice.
func (p *produce) addEntry() *produceEntry {
	n := len(p.entries)
	if n == cap(p.entries) {
		p.entries = append(p.entries, produceEntry{})
	}
	p.entries = p.entries[:n+1]
	return &p.entries[n]
}

// route finds a topic as the request's version names it.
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

// hasTransactional reports whether any partition's batch is transactional: such batches need a
// transactional id, which only those may use who are authorized for it, and nobody is for none.
// What is not a batch is found out later.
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

// begin does a leg's appends, on the shard that owns the partitions.
func (leg *produceLeg) begin(s *Handler) {
	leg.handler = s
	leg.waiting = 1
	for _, i := range leg.entries {
		if len(s.delayed) > 0 || s.isCongested(leg, i) || !leg.appendEntry(s, i) {
			s.delayProduce(leg, i)
		}
	}
	if leg.waiting > 1 && s != leg.produce.handler {
		s.listRemoteLeg(leg)
	}
	leg.entryDone()
}

// isCongested reports whether an entry has to wait for room in the journal.
func (s *Handler) isCongested(leg *produceLeg, entry int) bool {
	return s.Node.FlushDurable &&
		s.store.Journal.Ready(len(leg.produce.entries[entry].records)) == journal.ErrCongested
}

// appendEntry appends one entry, and waits for its acknowledgement if the
// request does. It reports false if the entry has to wait for room in the
// journal: a batch may have become longer when it was rebuilt.
func (leg *produceLeg) appendEntry(s *Handler, i int) (done bool) {
	p := leg.produce
	e := &p.entries[i]
	hosted := e.local
	if hosted == nil {
		hosted = s.get(e.id)
	}
	if hosted == nil || hosted.Retired {
		p.response.Partitions[i].Error, e.pending = s.partitions.AbsentCode(e.id), false
		return true
	}
	if hosted.deferred > 0 || !leg.appendTo(hosted, i) && e.large {
		s.deferProduce(leg, i, hosted)
		return true
	}
	if e.unverified {
		s.queueForVerification(leg, i, hosted)
		return true
	}
	return e.spaceNeeded == 0
}

// appendTo is appendEntry for a partition that is here, whatever else waits. It also reports
// false if the batch is long and was not looked at.
func (leg *produceLeg) appendTo(hosted *partition, i int) (done bool) {
	p := leg.produce
	e, outcome := &p.entries[i], &p.response.Partitions[i]
	queued := len(hosted.queues) > 0 && !e.verified && hosted.queues[p.ticket.Session].entries > 0
	next, done := hosted.produce(leg.handler, e, p.header.Version, p.request.Acks, queued, outcome)
	if !done {
		return false
	}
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

// Acknowledged implements replica.AckWaiter. What fewer replicas have than the topic wants may be
// lost with them: the client is told, and sends it again.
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

// Abandoned implements replica.AckWaiter: the partition was deleted, or its
// disk failed, before the batch was flushed. It may have survived or not.
func (leg *produceLeg) Abandoned(tag int) {
	leg.produce.response.Partitions[tag].Fail(kafka.ErrNotLeaderOrFollower)
	leg.produce.entries[tag].pending = false
	leg.entryDone()
}

var _ replica.AckWaiter = (*produceLeg)(nil)

func (leg *produceLeg) entryDone() {
	assert.That(leg.waiting > 0, "a leg waits for what is not done")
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

// produceLegDone brings a leg home from another shard.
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

// respond sends the response: every leg is home.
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
	s, header := p.handler, &p.header
	if p.needsLeaderHints(response) {
		p.addLeaderHints(response)
	}
	response.ThrottleMillis = p.ticket.Session.ThrottleMillis()
	s.sessions.Scratch = response.AppendFrame(s.sessions.Scratch[:0], header.Version,
		header.CorrelationID)
	s.sessions.RespondScratch(p.ticket)
}

// needsLeaderHints reports whether the client has to look for another broker.
func (p *produce) needsLeaderHints(response *wire.ProduceResponse) bool {
	for i := range response.Partitions {
		if response.Partitions[i].Error == kafka.ErrNotLeaderOrFollower {
			return true
		}
	}
	return false
}

// takeProduce returns a produce to use, an old one where there is one.
func (s *Handler) takeProduce() *produce {
	if n := len(s.idleProduces); n > 0 {
		p := s.idleProduces[n-1]
		s.idleProduces = s.idleProduces[:n-1]
		return p
	}
	p := &produce{handler: s, legs: make([]produceLeg, s.World.Shards.Count())}
	for i := range p.legs {
		p.legs[i].produce = p
	}
	return p
}

func (s *Handler) recycleProduce(p *produce) {
	p.frame.Release()
	p.frame, p.header, p.ticket = nil, wire.RequestHeader{}, session.Ticket{}
	p.resetEntries()
	if len(s.idleProduces) < shard.PooledRequestsMax && cap(p.entries) <= shard.PooledEntriesMax {
		s.idleProduces = append(s.idleProduces, p)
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

// deniesTransaction reports whether the request has transactional batches under an id that the
// caller may not write to.
func (p *produce) deniesTransaction() bool {
	s, id := p.ticket.Session, p.request.TransactionalID
	return id != nil && p.hasTransactional() &&
		!s.MayProduceAs(id)
}

// addLeaderHints adds the hints to a response.
func (p *produce) addLeaderHints(response *wire.ProduceResponse) {
	hints := session.LeaderHints{Session: p.ticket.Session, Endpoints: &response.NodeEndpoints}
	for i := range response.Partitions {
		if response.Partitions[i].Error == kafka.ErrNotLeaderOrFollower {
			response.Partitions[i].CurrentLeader = hints.LeaderOf(p.entries[i].id)
		}
	}
}

// count counts the outcome of each partition of a Produce.
func (p *produce) count(response *wire.ProduceResponse) {
	s := p.handler
	for i := range response.Partitions {
		topic := p.entries[i].id.Topic
		s.partitions.CountTraffic(topic, stats.Produces, 1)
		if code := response.Partitions[i].Error; code != kafka.None {
			s.partitions.CountTraffic(topic, stats.FailedProduces, 1)
			s.Counters.Requests.Of(wire.KeyProduce).CountError(code)
		}
	}
}
