package clients

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/exempt"
)

const (
	// inFlightMax limits an idempotent producer's in-flight requests to the number of batches that the
	// broker tracks per producer.
	inFlightMax = 5
	// unackedMax limits the unsent and unacknowledged batches.
	unackedMax = 12
	// deliveryTimeout is how long a batch is retried before the producer abandons it and its producer
	// ID.
	deliveryTimeout = 15 * time.Second
	// One request in earlyRetryOneIn is sent twice in a row.
	earlyRetryOneIn = 32
)

// idempotentProducer behaves like a default Kafka producer. It numbers each partition's batches,
// keeps several requests in flight, and retries batches unchanged and in order until their outcome
// is known. After abandoning a batch it gets a new producer ID.
type idempotentProducer struct {
	*harness.Actor
	shared   *Producers
	id       kafka.ProducerID
	epoch    kafka.ProducerEpoch
	streams  []*partitionQueue
	requests []*inFlightRequest
	unacked  int
	// broken is set once the producer ID must not be used again.
	broken bool
}

// partitionQueue holds a producer's batches for one partition.
type partitionQueue struct {
	topic     *harness.Topic
	partition int32
	next      kafka.Sequence
	// begun is set once the first batch is acknowledged. Until then the broker accepts any sequence
	// number, as Kafka does, so batches may be appended out of order. begun is cleared again if an
	// acknowledgement reveals such a reordering; see wasReordered.
	begun bool
	// acknowledged is the base offset of the batch that was acknowledged last.
	acknowledged kafka.Offset
	// last is the latest acknowledged batch that overtook no other, or nil. One that did may have been
	// accepted only because the producer had expired.
	last *harness.Produced
	// unacked are the batches without a final outcome, in order.
	unacked []*pendingBatch
	// sent counts the batches that were sent at least once.
	sent int
}

// pendingBatch is a batch without a final outcome.
type pendingBatch struct {
	stream *partitionQueue
	bytes  batch.Batch
	record *harness.Produced
	// number is the batch's position among those that were sent, from 1.
	number int
	// inFlight is set while the batch is in flight.
	inFlight bool
	// inDoubt is set if an earlier attempt may have succeeded.
	inDoubt bool
	// limitedOn is the connection of the last attempt if that was rejected for lack of memory.
	limitedOn *client.Conn
	// overtaker is the first batch that was acknowledged ahead of this one despite a higher sequence
	// number, or nil.
	overtaker *harness.Produced
	// timeoutOffset is the base offset that a REQUEST_TIMED_OUT response reported, and timeoutConn is
	// that response's connection. timeoutConn is nil if no attempt has timed out.
	timeoutOffset int64
	timeoutConn   *client.Conn
	// sentIn is the leader epoch of the last attempt, and timeoutEpoch that of the attempt that timed
	// out.
	sentIn, timeoutEpoch kafka.LeaderEpoch
	since                kafka.Instant
}

// inFlightRequest is a request that awaits its response.
type inFlightRequest struct {
	conn     *client.Conn
	call     *client.Call
	batches  []*pendingBatch
	deadline kafka.Instant
}

// NewIdempotent returns the role of an idempotent producer.
func (p *Producers) NewIdempotent(a *harness.Actor) harness.Role {
	a.ShortTimeouts = true
	slowBystander(a)
	a.Outlive(config.ProducerIDExpirationMs)
	return &idempotentProducer{Actor: a, shared: p, id: kafka.NoProducerID}
}

// Step creates some batches and advances the pending ones.
func (p *idempotentProducer) Step(t *task.Task, op *chance.Stream) {
	if p.id == kafka.NoProducerID && !p.initProducerID(t, op) {
		return
	}
	for range 1 + op.Below(3) {
		if p.unacked < unackedMax && !p.broken {
			p.addBatch(t, op)
		}
	}
	p.advance(t, op)
}

// Finish retries in the healed world until every batch has an outcome.
func (p *idempotentProducer) Finish(t *task.Task) {
	op := chance.New(0, "finish of "+p.Name)
	for p.unacked > 0 {
		p.advance(t, &op)
		t.Sleep(p.Run.Shape.ThinkTime)
	}
}

// initProducerID obtains a producer ID and reports whether it succeeded.
func (p *idempotentProducer) initProducerID(t *task.Task, op *chance.Stream) bool {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.SetVersion(harness.DrawVersion(op, 0, 5))
	reply, ok := harness.Request(t, p.Client.Any(t), request)
	if !ok || reply.ErrorCode != 0 {
		return false
	}
	p.id, p.epoch = kafka.ProducerID(reply.ProducerID), kafka.ProducerEpoch(reply.ProducerEpoch)
	p.streams, p.broken = nil, false
	p.shared.checkProducerID(p.Actor, p.id)
	return true
}

// addBatch creates a batch for a random partition.
func (p *idempotentProducer) addBatch(t *task.Task, op *chance.Stream) {
	target, partition := p.DrawPartition(op)
	if target == nil {
		return
	}
	s := p.stream(target, partition)
	p.Count++
	shape := p.shared.drawBatch(p.Actor, op, target)
	bytes, contents := p.Run.Builder.Build(
		client.Origin{Client: uint32(p.Process), Operation: p.Count}, shape,
		client.Producer{ID: p.id, Epoch: p.epoch, Sequence: s.next})
	s.next = s.next.Plus(int32(len(contents)))
	record := p.Run.Recorder.Produce(p.Process, 0, target, partition, contents)
	record.ProducerID, record.Previous = p.id, s.acknowledged
	record.Call = check.Never
	record.Timestamp = shape.Timestamp
	s.unacked = append(s.unacked, &pendingBatch{stream: s, bytes: bytes, record: record,
		since: t.Now()})
	p.unacked++
}

func (p *idempotentProducer) stream(target *harness.Topic, partition int32) *partitionQueue {
	for _, s := range p.streams {
		if s.topic == target && s.partition == partition {
			return s
		}
	}
	s := &partitionQueue{topic: target, partition: partition}
	p.streams = append(p.streams, s)
	return s
}

// advance handles available responses and sends the batches that are ready.
func (p *idempotentProducer) advance(t *task.Task, op *chance.Stream) {
	p.receive(t)
	if p.broken && len(p.requests) == 0 {
		p.abandon()
		return
	}
	for !p.broken && p.hasWaiting() && len(p.requests) < inFlightMax {
		if !p.sendRequest(t, op) {
			return
		}
	}
	if len(p.requests) > 0 && (p.broken || p.Run.Stopping || op.OneIn(3)) {
		// Ignore a timeout of this wait: receive enforces each request's deadline.
		_, _ = p.requests[0].call.Await(t, min(p.requests[0].deadline, t.Now().Plus(50*time.Millisecond)))
		p.receive(t)
	}
}

func (p *idempotentProducer) hasWaiting() bool {
	for _, s := range p.streams {
		if s.waiting() != nil {
			return true
		}
	}
	return false
}

// waiting returns the first batch that is not in flight, or nil.
func (s *partitionQueue) waiting() *pendingBatch {
	for _, one := range s.unacked {
		if !one.inFlight {
			return one
		}
	}
	return nil
}

// sendRequest sends one request with a batch for each of several partitions that share a leader. It
// returns false if the leader is unreachable.
func (p *idempotentProducer) sendRequest(t *task.Task, op *chance.Stream) bool {
	request := harness.NewProduce(check.AcksAll)
	f := &inFlightRequest{}
	partitions := 1 + int(op.Below(4))
	from := int(op.Below(uint64(len(p.streams))))
	for i := range p.streams {
		s := p.streams[(from+i)%len(p.streams)]
		one := s.waiting()
		if one == nil || len(f.batches) == partitions {
			continue
		}
		on := s.topic.Partition(s.partition)
		if f.conn == nil {
			if f.conn = p.Client.Leader(t, on); f.conn == nil {
				return false
			}
		} else if !p.Client.Leads(f.conn, on) {
			continue
		}
		if one.inFlight = true; one.number == 0 {
			s.sent++
			one.number = s.sent
		}
		request.Add(s.topic, s.partition, one.bytes)
		one.limitedOn = nil
		one.sentIn = p.Run.LeaderEpoch(s.topic.Partition(s.partition))
		f.batches = append(f.batches, one)
	}
	request.Finish(op)
	if choice := op.Fork("early retry"); choice.OneIn(earlyRetryOneIn) {
		// A first attempt without a response makes the second a duplicate of an uncommitted batch.
		first := request.ProduceRequest
		first.Acks = check.AcksNone
		f.countAttempt(f.conn.Send(&first, false))
		for _, one := range f.batches {
			one.inDoubt = true
		}
	}
	f.call, f.deadline = f.conn.Send(&request.ProduceRequest, true), f.conn.Deadline(t)
	f.countAttempt(f.call)
	for _, one := range f.batches {
		recordSend(p.Run, one.record, f.conn, f.call) // its response ends both attempts
	}
	p.requests = append(p.requests, f)
	return true
}

// countAttempt records an attempt to write the request's batches.
func (f *inFlightRequest) countAttempt(call *client.Call) {
	for _, one := range f.batches {
		one.record.Sends++
		if one.record.Call == check.Never {
			one.record.Call = check.Event(call.Called)
		}
	}
}

// receive handles available responses and closes connections whose requests have timed out.
func (p *idempotentProducer) receive(t *task.Task) {
	for len(p.requests) > 0 {
		f := p.requests[0]
		if !f.call.Done() {
			if t.Now() < f.deadline {
				break
			}
			f.conn.GiveUp(f.call) // this completes every call on the connection
			continue
		}
		p.requests = p.requests[1:]
		response, err := f.call.Await(t, kafka.Never)
		reply, _ := response.(*kmsg.ProduceResponse)
		if reply != nil && reply.ThrottleMillis > 0 {
			p.World.Trace.Sometimes(harness.ProducerThrottled, true)
		}
		for _, one := range f.batches {
			one.inFlight = false
			if err != nil || reply == nil {
				one.inDoubt = true
				continue
			}
			p.handleResult(one, f, harness.ProduceResult(reply, one.stream.topic, one.stream.partition))
		}
	}
	for _, s := range p.streams {
		if len(s.unacked) > 0 && t.Now() > s.unacked[0].since.Plus(deliveryTimeout) &&
			(!p.Run.Healed || p.Run.Shape.BitRot) {
			p.broken = true
		}
	}
}

// Exemption from no-duplicates: A leader may duplicate or reorder a retried batch if, when it was
// elected, its log started after the producer's previous batch. As in Kafka, a retry may also be
// rejected as out of order once five later batches have overtaken its response.
var unrecognizedRetry = exempt.New("unrecognized-retry")

// mayBeUnknown reports whether the leader may fail to recognize a retry as a duplicate. There are
// two reasons: the leader may lack the producer state (see Recorder.MayLackState), or it may have
// appended inFlightMax later batches, after which it evicts this batch's metadata, as Kafka does.
func (p *idempotentProducer) mayBeUnknown(one *pendingBatch) bool {
	evicted := one.overtaker != nil && one.stream.sent-one.number >= inFlightMax
	return one.inDoubt && (evicted || p.Run.Recorder.MayLackState(one.record))
}

// wasReordered reports whether an acknowledged batch was appended after a later batch, by a leader
// that may lack the producer state (see MayLackState). That leader then expects the later batch's
// sequence number again.
func (p *idempotentProducer) wasReordered(one *pendingBatch) bool {
	return one.overtaker != nil && one.overtaker.Base < one.record.Base &&
		p.Run.Recorder.MayLackState(one.record)
}

// handleResult handles the result for one batch.
func (p *idempotentProducer) handleResult(one *pendingBatch, f *inFlightRequest,
	response *kmsg.ProduceResponseTopicPartition) {
	s := one.stream
	if response == nil {
		p.Fail("the Produce response omits partition %d of %s", s.partition, s.topic.Name)
		return
	}
	code := kafka.ErrorCode(response.ErrorCode)
	first := len(s.unacked) > 0 && s.unacked[0] == one
	switch {
	case code == kafka.None:
		one.record.Outcome, one.record.Return = check.OK, check.Event(f.call.Returned)
		one.record.Base = kafka.Offset(response.BaseOffset)
		s.acknowledged = one.record.Base
		if first {
			s.last = one.record
		}
		if v := p.Run.Commits; v != nil {
			v.CheckAcknowledged(s.topic.Partition(s.partition), one.record.Base)
		}
		p.checkAdmissionOrder(one, f.conn)
		s.begun = (s.begun || first) && !p.wasReordered(one)
		for _, earlier := range s.unacked[:max(0, slices.Index(s.unacked, one))] {
			earlier.overtaker = cmp.Or(earlier.overtaker, one.record)
		}
		traceCodec(p.Actor, s.topic, one.bytes.Codec())
		p.TraceEvent("acked", s.topic.Name, int64(s.partition), response.BaseOffset)
		if one.timeoutConn == f.conn && one.timeoutOffset != response.BaseOffset &&
			one.timeoutEpoch == p.Run.LeaderEpoch(s.topic.Partition(s.partition)) &&
			!p.Run.ProducerMayExpire(one.record, check.Never) {
			p.Fail("%s-%d: a batch timed out at offset %d but was acknowledged at %d",
				s.topic.Name, s.partition, one.timeoutOffset, response.BaseOffset)
		}
		p.drop(one)
		return
	case code == kafka.ErrRequestTimedOut && response.BaseOffset >= 0:
		// The batch was appended, and keeps its offset at least while this broker remains the leader.
		one.timeoutOffset, one.timeoutConn, one.timeoutEpoch = response.BaseOffset, f.conn, one.sentIn
	case code == kafka.ErrOutOfOrderSequenceNumber && first:
		// The sequence number should have been accepted, but this error is legal from a deposed leader
		// that still acts as leader: it lacks the batches that the new leader has acknowledged.
		leads := p.Run.HasLedSince(f.conn.Broker(), s.topic.Partition(s.partition), one.sentIn)
		known := s.begun && s.topic.DeleteSent == check.Never
		if leads && known && !unrecognizedRetry.Excuses(p.Run, p.mayBeUnknown(one)) &&
			!p.Run.ProducerMayExpire(s.last, check.Never) && !p.ExcusesLoss() {
			p.Violation("P-StateKept", "A leader accepts the sequence number after an acknowledged one.",
				"%s-%d: producer %d: sequence %d was rejected as out of order", s.topic.Name,
				s.partition, p.id, one.bytes.BaseSequence())
		}
		p.broken = true
	case code == kafka.ErrOutOfOrderSequenceNumber:
		// Expected: an earlier batch is still unacknowledged, and must be retried before this one.
	case code == kafka.ErrNotEnoughReplicas && p.Run.MayRejectProducer(f.call):
		if m := response.ErrorMessage; m != nil && strings.Contains(*m, "client.state.max.bytes") {
			one.limitedOn = f.conn
		}
		p.World.Trace.Sometimes("campaign: a producer meets the state limit", one.limitedOn != nil)
	case harness.RejectsProduce(code):
		checkRejection(p.Run, p.Actor, s.topic, one.bytes, f.call.Called, code)
		p.broken = true
	case !harness.IsRetriableProduce(code):
		p.Fail("%s-%d: Produce returned %v", s.topic.Name, s.partition, code)
	}
	one.inDoubt = one.inDoubt || !harness.RejectsProduce(code)
}

// checkAdmissionOrder fails the run if an acknowledged batch has overtaken one that the same leader
// has just rejected for lack of memory.
func (p *idempotentProducer) checkAdmissionOrder(one *pendingBatch, conn *client.Conn) {
	s := one.stream
	if slices.ContainsFunc(s.unacked, func(b *pendingBatch) bool { return b.inDoubt }) {
		return // a delayed attempt may have been admitted
	}
	first := s.unacked[0]
	if first.limitedOn == conn && first.sentIn == p.Run.LeaderEpoch(s.topic.Partition(s.partition)) {
		p.Fail("%s-%d: producer %d: sequence %d has overtaken %d, which exceeded the state limit",
			s.topic.Name, s.partition, p.id, one.bytes.BaseSequence(), first.bytes.BaseSequence())
	}
}

// drop removes a completed batch from its queue.
func (p *idempotentProducer) drop(one *pendingBatch) {
	s := one.stream
	if i := slices.Index(s.unacked, one); i >= 0 {
		s.unacked = append(s.unacked[:i], s.unacked[i+1:]...)
		p.unacked--
	}
}

// abandon discards the pending batches and the producer ID.
func (p *idempotentProducer) abandon() {
	for _, s := range p.streams {
		for _, one := range s.unacked {
			if !one.inDoubt {
				one.record.Outcome = check.Failed
			}
		}
	}
	p.streams, p.unacked, p.broken = nil, 0, false
	p.id = kafka.NoProducerID
}

// recordSend records that a batch was sent in a request.
func recordSend(r *harness.Run, p *harness.Produced, conn *client.Conn, call *client.Call) {
	for _, n := range r.Cluster.Brokers {
		if r.Shape.Nodes > 1 && (conn.Broker() == n.ID || conn.Broker() == kafka.NoBroker) {
			p.SentTo(n.ID, n.Incarnations(), call)
		}
	}
}
