package clients

import (
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

// recordOverhead estimates the encoded size of a record without its key, value and padding.
const recordOverhead = 16

// producerConfig has a producer's settings.
type producerConfig struct {
	Acks                             int16
	Idempotent                       bool
	Retries, InFlightMax, BatchBytes int
	Linger, DeliveryTimeout          time.Duration
	TransactionalID                  string
	TransactionTimeout               time.Duration
	// NoEpochBump selects the requests of transaction version 1; see producer_old_transaction.go.
	NoEpochBump bool
}

// producer is one process of a producer. It follows the Java client's rules for batching,
// pipelining, retries, timeouts, idempotence (KIP-98, KIP-360) and transactions (KIP-890).
// producer_sender.go sends its batches, and producer_outcome.go decides what has become of them.
//
// It reports a record as failed only if no attempt can have appended it.
type producer struct {
	*process
	config producerConfig
	source ledger.Source
	// report receives the error of each record that is not acknowledged.
	report func(error)

	// inbox has the records that the sender has not seen yet.
	inbox  []*ledger.Record
	queues []*queue
	// links has the connection to broker ID at index ID-1.
	links []produceLink
	// pending counts the records without an outcome.
	pending int
	// flushes counts the callers of Flush. While there is one, batches do not linger.
	flushes int
	// firstToMove has the partition that stands for each move in the story.
	firstToMove map[leaderMove]*queue

	// id is -1 until InitProducerId has succeeded.
	id           int64
	epoch        int16
	initializing bool
	transactions
}

// queue has the unfinished batches of one partition.
type queue struct {
	partition ledger.Partition
	waiting   []*pendingBatch
	inFlight  []*pendingBatch
	// sequence is the next sequence number, and bumps how often it has restarted with a new epoch.
	sequence kafka.Sequence
	bumps    int16
	// hasGap is set if the leader may lack a sequence number that will never be sent again.
	hasGap bool
	// narrated has the kinds of trouble that the story has mentioned since the last acknowledgement,
	// and narratedBroker is the last broker that it has named as acknowledging.
	narrated       []string
	narratedBroker int32
	// bulk is set if the latest record was a bulk record.
	bulk bool
}

// pendingBatch is a batch without an outcome.
type pendingBatch struct {
	queue   *queue
	records []*ledger.Record
	bytes   int
	// readyAt is the end of the linger time or of the backoff.
	readyAt, expiresAt kafka.Instant
	attempts           int
	// encoded and operation are set from the first attempt on.
	encoded   batch.Batch
	operation *operation
	// broker received the last attempt as the leader of leaderEpoch. It ended with lastError.
	broker      int32
	leaderEpoch int32
	lastError   error
	// doubts counts the attempts that may have appended the batch, including one in flight.
	doubts   int
	finished bool
}

// newProducer starts a producer in a process.
func newProducer(p *process, config producerConfig, source ledger.Source,
	report func(error)) *producer {
	producer := &producer{
		process:     p,
		config:      config,
		source:      source,
		report:      report,
		links:       make([]produceLink, len(p.Brokers)),
		firstToMove: map[leaderMove]*queue{},
		id:          -1,
		// The caller is about to call Start.
		initializing: config.Idempotent,
	}
	p.Spawn("sender", producer.runSender)
	return producer
}

// Start obtains the producer ID and the metadata, so that the first record need not wait for them.
func (p *producer) Start(t *task.Task) error {
	p.AwaitRefresh(t, t.Now().Plus(blockMax/2))
	return p.Init(t)
}

// Submit enters records in the ledger. It may be called from outside the process, even a paused
// one. The caller must then have a task of the process broadcast Changed.
func (p *producer) Submit(records []*ledger.Record) {
	for _, r := range records {
		r.Source = p.source
		if !p.ending {
			r.Transaction = p.current
		}
		p.Ledger.Add(r)
	}
	p.inbox = append(p.inbox, records...)
	p.pending += len(records)
}

// Pending returns the number of records without an outcome.
func (p *producer) Pending() int { return p.pending }

// Flush sends the batches at once, and waits until each has an outcome.
func (p *producer) Flush(t *task.Task) {
	p.flushes++
	p.Changed.Broadcast()
	p.Await(t, kafka.Never, func() bool { return p.pending == 0 })
	p.flushes--
}

// admit moves the submitted records into batches.
func (p *producer) admit() {
	for _, r := range p.inbox {
		q := p.queueOf(r.Partition)
		q.bulk = r.Bulk
		size := len(r.Key) + len(r.Value) + r.Padding + recordOverhead
		b := p.batchFor(q, r, size)
		b.records = append(b.records, r)
		b.bytes += size
		if b.bytes >= p.config.BatchBytes {
			b.readyAt = p.Now()
		}
	}
	p.inbox = nil
}

// batchFor returns the queue's last batch if it can take a record, and otherwise appends a new one.
func (p *producer) batchFor(q *queue, r *ledger.Record, size int) *pendingBatch {
	if count := len(q.waiting); count > 0 && q.waiting[count-1].attempts == 0 {
		last := q.waiting[count-1]
		if last.bytes+size <= p.config.BatchBytes && last.transaction() == r.Transaction {
			return last
		}
		last.readyAt = p.Now()
	}
	b := &pendingBatch{
		queue:     q,
		bytes:     batch.HeaderSize,
		readyAt:   p.Now().Plus(p.config.Linger),
		expiresAt: p.Now().Plus(p.config.DeliveryTimeout),
	}
	q.waiting = append(q.waiting, b)
	return b
}

func (p *producer) queueOf(partition ledger.Partition) *queue {
	i, found := slices.BinarySearchFunc(p.queues, partition, func(q *queue, p ledger.Partition) int {
		return q.partition.Compare(p)
	})
	if !found {
		p.queues = slices.Insert(p.queues, i, &queue{partition: partition})
	}
	return p.queues[i]
}

// front returns the batches that have been attempted, and the oldest that has not.
func (q *queue) front() []*pendingBatch {
	front := slices.Clone(q.inFlight)
	for _, b := range q.waiting {
		front = append(front, b)
		if b.attempts == 0 {
			break
		}
	}
	return front
}

// remove takes a batch out of the queue.
func (q *queue) remove(b *pendingBatch) {
	if i := slices.Index(q.inFlight, b); i >= 0 {
		q.inFlight = slices.Delete(q.inFlight, i, i+1)
	} else if i := slices.Index(q.waiting, b); i >= 0 {
		copy(q.waiting[1:], q.waiting[:i]) // i is small, whereas the queue may be long
		q.waiting = q.waiting[1:]
	}
}

// follows reports whether b was created after other.
func (b *pendingBatch) follows(other *pendingBatch) bool {
	return b.records[0].ID > other.records[0].ID
}

// isOldest reports whether all earlier batches of the partition have an outcome.
func (b *pendingBatch) isOldest() bool { return !slices.ContainsFunc(b.queue.front(), b.follows) }

func (b *pendingBatch) transaction() *ledger.Transaction { return b.records[0].Transaction }
