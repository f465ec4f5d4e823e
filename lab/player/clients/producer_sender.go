package clients

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/sim/client"
)

// produceLink is the connection on which a broker's Produce requests are pipelined.
type produceLink struct {
	conn    *client.Conn
	dialing bool
	// failures counts the consecutive connection attempts that failed.
	failures int
	// inFlight counts the requests whose responses have not been handled.
	inFlight int
}

// runSender is the task that expires and sends batches.
func (p *producer) runSender(t *task.Task) {
	for {
		p.admit()
		for _, q := range p.queues {
			p.dropHopeless(q)
		}
		if !p.sendReady() {
			_ = p.Changed.Wait(t, p.nextDeadline(), "a batch to send") // a deadline is work too
		}
	}
}

// nextDeadline returns when the next batch becomes ready or expires.
func (p *producer) nextDeadline() kafka.Instant {
	next := kafka.Never
	for _, q := range p.queues {
		for _, b := range q.front() {
			next = min(next, b.expiresAt)
			if b.readyAt > p.Now() {
				next = min(next, b.readyAt)
			}
		}
	}
	return next
}

// sendReady sends at most one request to each broker, with at most one batch of each partition. If
// one batch is ready, those that are lingering for the same broker go with it.
func (p *producer) sendReady() (sent bool) {
	if p.config.Idempotent && p.id < 0 {
		p.initInBackground()
		return false
	}
	batches := make([][]*pendingBatch, len(p.links))
	ready := make([]bool, len(p.links))
	for _, q := range p.queues {
		b := p.nextBatch(q)
		if b == nil || !p.isEnrolled(b) {
			continue
		}
		leader, known := p.Leader(q.partition)
		if !known {
			if leader.Broker < 0 { // the metadata says so, and is not merely missing
				b.lastError = kafka.ErrLeaderNotAvailable
				p.narrateOnce(q, "no leader", "waits for a leader of %s", q.partition)
			}
			continue
		}
		i := leader.Broker - 1
		batches[i] = append(batches[i], b)
		ready[i] = ready[i] || b.readyAt <= p.Now() || p.flushes > 0
	}
	for i := range p.links {
		if broker := int32(i + 1); ready[i] && p.canSend(broker, batches[i]) {
			p.send(broker, batches[i])
			sent = true
		}
	}
	return sent
}

// nextBatch returns the batch that a partition may send now, or nil.
func (p *producer) nextBatch(q *queue) *pendingBatch {
	if len(q.waiting) == 0 {
		return nil
	}
	if len(q.inFlight) > 0 && (q.hasGap || p.config.InFlightMax == 1) {
		return nil
	}
	if q.hasGap {
		p.restartSequence(q)
	}
	b := q.waiting[0]
	if b.attempts == 0 {
		return b
	}
	if leader, known := p.Leader(q.partition); known && leader.Epoch > b.leaderEpoch {
		b.readyAt = p.Now() // a new leader ends the backoff (KIP-951)
	}
	// An idempotent producer retries one batch at a time.
	if b.readyAt > p.Now() || (p.config.Idempotent && !b.isOldest()) {
		return nil
	}
	return b
}

// canSend reports whether a broker's connection can take a request. It connects if necessary.
func (p *producer) canSend(broker int32, batches []*pendingBatch) bool {
	l := &p.links[broker-1]
	if l.conn != nil && l.conn.Err() == nil {
		return l.inFlight < p.config.InFlightMax
	}
	if l.conn != nil {
		l.conn = nil
		p.Refresh() // with acks=0, a closed connection is the only sign of an error
	}
	if !l.dialing && l.inFlight == 0 {
		l.dialing = true
		p.Spawn("connect", func(t *task.Task) { p.connect(t, broker, batches) })
	}
	return false
}

func (p *producer) connect(t *task.Task, broker int32, waiting []*pendingBatch) {
	l := &p.links[broker-1]
	conn, err := p.Connect(t, broker, kafka.Never)
	if err == nil {
		*l = produceLink{conn: conn}
		return
	}
	for _, b := range waiting {
		b.lastError = err
	}
	p.narrateOnce(waiting[0].queue, fmt.Sprint("connect ", broker), "cannot connect to broker-%d",
		broker)
	p.Refresh()
	l.failures++
	t.Sleep(p.BackoffAfter(l.failures))
	l.dialing = false
}

// send sends one request.
func (p *producer) send(broker int32, batches []*pendingBatch) {
	for _, b := range batches {
		p.beginAttempt(b, broker)
	}
	l := &p.links[broker-1]
	call := l.conn.Send(p.request(batches), p.config.Acks != 0)
	if p.config.Acks == 0 {
		for _, b := range batches {
			p.acknowledge(b, -1)
		}
		return
	}
	l.inFlight++
	p.Spawn("produce", func(t *task.Task) {
		response, err := p.Response(t, broker, call, t.Now().Plus(p.RequestTimeout))
		l.inFlight--
		for _, b := range batches {
			p.endAttempt(b, response, err)
		}
	})
}

func (p *producer) request(batches []*pendingBatch) *kmsg.ProduceRequest {
	request := &kmsg.ProduceRequest{
		Version:       p.version(12),
		TransactionID: nullable(p.config.TransactionalID),
		Acks:          p.config.Acks,
		TimeoutMillis: millis(p.RequestTimeout),
	}
	for i, b := range batches {
		to := b.queue.partition
		if i == 0 || batches[i-1].queue.partition.Topic != to.Topic {
			request.Topics = append(request.Topics, kmsg.ProduceRequestTopic{Topic: to.Topic})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: to.Index, Records: b.encoded})
	}
	return request
}

func (p *producer) beginAttempt(b *pendingBatch, broker int32) {
	if b.encoded == nil {
		b.encoded = p.encode(b)
		b.operation = p.Invoke(p.invocation(b))
	}
	b.queue.remove(b)
	b.queue.inFlight = append(b.queue.inFlight, b)
	leader, _ := p.Leader(b.queue.partition)
	b.broker = broker
	b.leaderEpoch = leader.Epoch
	b.attempts++
	b.doubts++
	for _, r := range b.records {
		r.Attempts++
	}
	if b.transaction() != nil {
		p.started = true
	}
}

// encode builds a batch, which takes the partition's next sequence numbers.
func (p *producer) encode(b *pendingBatch) batch.Batch {
	builder := batch.NewBuilder()
	if q := b.queue; p.config.Idempotent {
		builder.Producer(kafka.ProducerID(p.id), kafka.ProducerEpoch(p.epoch+q.bumps), q.sequence)
		q.sequence += kafka.Sequence(len(b.records))
	}
	if b.transaction() != nil {
		builder.Transactional()
	}
	for _, r := range b.records {
		builder.Append(p.World.Clock.Wall(), r.Key, r.Value, r.Headers()...)
	}
	return builder.Build()
}

func (p *producer) invocation(b *pendingBatch) history.Event {
	e := history.Event{
		F:         history.Send,
		Topic:     b.queue.partition.Topic,
		Partition: b.queue.partition.Index,
		Acks:      history.AcksOf(p.config.Acks),
	}
	var keys []string
	var tombstones []bool
	hasKeys := false
	for _, r := range b.records {
		e.Values = append(e.Values, r.Label)
		keys = append(keys, history.ValueOf(r.Key))
		tombstones = append(tombstones, r.Value == nil)
		hasKeys = hasKeys || r.Key != nil
	}
	if hasKeys {
		e.Keys = keys
		e.Tombstones = tombstones
	}
	if p.config.Idempotent {
		e.Producer = fmt.Sprintf("%d/%d", p.id, b.encoded.ProducerEpoch())
	}
	if b.transaction() != nil {
		e.Txn = b.transaction().Name
	}
	return e
}
