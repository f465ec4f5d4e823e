package produce

import (
	"time"

	"odradek/broker/internal/session"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/wire"
	"odradek/replica/partitions"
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
	// pendingLegs counts the legs that have not returned, and lateLegs those of them that have
	// reported a timeout.
	pendingLegs, lateLegs int
	responded             bool
	// retried is set on the second attempt; see shouldRetry.
	retried bool
	// timeout is the time that each leg has. It is not a deadline, because each shard has its own
	// clock.
	timeout time.Duration
	// timeQuota is copied from session.RawRequest.
	timeQuota *quota.Limit
	// sample is the request's share of the connection's backpressure window.
	sample session.WindowSample
}

// produceEntry is one partition of a request.
type produceEntry struct {
	shard int
	// id is zero for a partition that is not known.
	id kafka.TopicPartition
	// local is the partition if the connection's shard owns it, and nil otherwise.
	local   *partitions.Hosted
	records []byte
	// pending is set until the batch is acknowledged or rejected. The other results, such as the base
	// offset, are known as soon as the batch is appended.
	pending bool
	// reachedLeader is set once the leader check has passed. Until then nothing was appended.
	reachedLeader bool
	// verdict and verification are the results that the entry has obtained while it waits, or nil.
	verdict      *batch.Verdict
	verification *partitions.Verification
}

// headerOf returns records as a batch that has not been validated, or nil if they lack the header.
func headerOf(records []byte) batch.Batch {
	if b := batch.Batch(records); len(b) >= batch.HeaderSize && b.Magic() == batch.MagicV2 {
		return b
	}
	return nil
}

// Begin starts a Produce request. It never blocks.
func (h *Handler) Begin(k session.Ticket, raw *session.RawRequest) {
	p := h.takeProduce()
	p.ticket = k
	p.header = raw.Header
	p.frame = raw.Frame
	p.responded = false
	p.retried = false
	p.timeQuota = raw.TimeQuota
	if err := p.request.Parse(raw.Header.Version, raw.Body); err != nil {
		h.recycleProduce(p)
		k.Disconnect()
		return
	}
	p.bodyBytes = len(raw.Body)
	p.collect()
	p.sample = k.Session.EnterWindow(len(raw.Body))
	p.timeout = time.Duration(max(0, p.request.TimeoutMillis)) * time.Millisecond
	h.sendLegs(p)
}

// sendLegs starts each leg on its shard.
func (h *Handler) sendLegs(p *produce) {
	p.pendingLegs = 1 // delays the response until every leg has been sent
	for i := range p.legs {
		leg := &p.legs[i]
		if len(leg.entries) == 0 {
			continue
		}
		p.pendingLegs++
		if i == h.Index() {
			leg.begin(h)
		} else {
			h.World.Shards.Send(i, leg)
		}
	}
	p.legReturned()
}

// collect authorizes the request's partitions and assigns them to legs. An unauthorized transaction
// fails on every partition.
func (p *produce) collect() {
	known := shard.Attached[*partitions.TopicRoute](&p.ticket.Session.Produced)
	authorizes := p.handler.Node.Authorization != nil
	lacksID := p.request.TransactionalID == nil && p.hasTransactional()
	forbidden := lacksID || (authorizes && p.deniesTransaction())
	for t := range p.request.Topics {
		topic := &p.request.Topics[t]
		if len(topic.Partitions) == 0 {
			continue // Kafka also omits it from the response
		}
		route, code := p.handler.partitions.Find(known, p.header.Version, topic.Name, topic.TopicID)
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
			e.shard = target.Shard
			e.local = target.Hosted
			e.id = kafka.TopicPartition{Topic: route.ID, Partition: requested.Partition}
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

// hasTransactional reports whether any batch is transactional, which requires an authorized
// transactional ID. Malformed batches are rejected later.
func (p *produce) hasTransactional() bool {
	for t := range p.request.Topics {
		for i := range p.request.Topics[t].Partitions {
			b := headerOf(p.request.Topics[t].Partitions[i].Records)
			if b != nil && b.IsTransactional() {
				return true
			}
		}
	}
	return false
}

// legReturned is called on the connection's shard for each finished leg, and once by sendLegs.
func (p *produce) legReturned() {
	p.pendingLegs--
	switch {
	case p.pendingLegs > 0:
		p.respondIfTimedOut()
	case p.responded:
		p.handler.recycleProduce(p)
	case p.shouldRetry():
		p.handler.retry(p)
	default:
		p.respond()
		p.handler.recycleProduce(p)
	}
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
	h := p.handler
	header := &p.header
	p.addLeaderHints(response)
	response.ThrottleMillis = p.ticket.Session.ThrottleMillis()
	h.sessions.Scratch = response.AppendFrame(h.sessions.Scratch[:0], header.Version,
		header.CorrelationID)
	h.sessions.RespondScratch(p.ticket)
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
	p.frame = nil
	p.header = wire.RequestHeader{}
	p.ticket = session.Ticket{}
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
	id := p.request.TransactionalID
	return id != nil && p.hasTransactional() && !p.ticket.Session.MayProduceAs(id)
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
