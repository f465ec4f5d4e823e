package apprun

import (
	"fmt"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
)

const (
	// feedInterval is the wait before the feeder retries, or checks again for due records.
	feedInterval = 50 * time.Millisecond
	// burstInterval is how often the records of a whole second are sent at once, so that a concurrent
	// application has several records of a partition in flight.
	burstInterval = 2 * time.Second
	// batchBytes is the producer's default batch.size.
	batchBytes = 16 << 10
	// transactionInterval is the distance between two batches that are committed transactions.
	transactionInterval = 3
)

// batchID identifies a batch of an idempotent producer.
type batchID struct {
	producer kafka.ProducerID
	epoch    kafka.ProducerEpoch
	sequence kafka.Sequence
}

func batchIDOf(b batch.Batch) batchID {
	return batchID{b.ProducerID(), b.ProducerEpoch(), b.BaseSequence()}
}

// initProducers prepares the producers of each partition that has records.
func (t *pipelineTest) initProducers(cl bridge.Client) error {
	for _, p := range t.partitions {
		if len(p.inputs) == 0 {
			continue
		}
		err := cl.Retry(func() error { return p.plain.init(cl) })
		if err == nil && t.plan.Transactions != NoTransactions {
			p.transactional.transactionalID = new(bridge.Tester + "-" + p.String())
			err = cl.Retry(func() error { return p.transactional.init(cl) })
		}
		if err != nil {
			return fmt.Errorf("initialize the producers of %v: %w", p, err)
		}
	}
	return nil
}

// Feed starts to produce the input over the plan's duration.
func (t *pipelineTest) Feed() {
	t.feedStart = t.cluster.Now()
	for _, p := range t.partitions {
		t.cluster.Go("feed the input", func(cl bridge.Client) {
			if err := t.feed(cl, p); err != nil && t.feedErr == nil {
				t.feedErr = fmt.Errorf("produce input record %s to %v: %w",
					t.plan.place(p.inputs[p.fed].index), p, err)
			}
		})
	}
}

// FeedErr returns the error that has stopped the input, if any.
func (t *pipelineTest) FeedErr() error { return t.feedErr }

func (t *pipelineTest) checkFed() error {
	for _, p := range t.partitions {
		if p.fed < len(p.inputs) {
			return fmt.Errorf("%v accepts no records; check the broker settings and the injected faults", p)
		}
	}
	return nil
}

// due reports whether it is time for a record of a partition. The last one waits for the end of the
// faults, so its output shows that the application has recovered, and has repeated what it repeats.
func (t *pipelineTest) due(p *inputPartition, position int) bool {
	if t.healed || position >= len(p.inputs)-1 {
		return t.healed && position < len(p.inputs)
	}
	interval := t.plan.Duration / time.Duration(len(t.inputs))
	at := interval * time.Duration(p.inputs[position].index)
	if second := at.Truncate(time.Second); second%burstInterval == time.Second {
		at = second
	}
	return t.cluster.Now() >= t.feedStart+at
}

func (t *pipelineTest) feed(cl bridge.Client, p *inputPartition) error {
	defer p.transactional.disconnect()
	for p.fed < len(p.inputs) {
		if !t.due(p, p.fed) {
			cl.Task.Sleep(feedInterval)
			continue
		}
		producer := t.nextProducer(p)
		b := t.nextBatch(p, producer)
		inputs := p.inputs[p.fed:][:b.RecordCount()]
		t.batches[batchIDOf(b)] = inputs
		sentAt := t.cluster.Now()
		var offset int64
		err := persist(cl, func() (err error) {
			offset, err = producer.produce(cl, t.cluster, p.topicPartition, b)
			return err
		})
		if err != nil {
			return err
		}
		for i, in := range inputs {
			in.offset = offset + int64(i)
			in.fedAt = sentAt
			if in.offset < p.lastCommit.offset {
				in.add(p.lastCommit.step) // it has skipped the record in advance
			}
		}
		err = persist(cl, func() error { return producer.endTransaction(cl, !inputs[0].aborted) })
		if err != nil {
			return err
		}
		p.fed += len(inputs)
		p.batches++
		t.progressAt = t.cluster.Now()
	}
	return nil
}

// persist retries a request for as long as the faults last.
func persist(cl bridge.Client, attempt func() error) error {
	for {
		if err := attempt(); !bridge.Retriable(err) {
			return err
		}
		cl.Task.Sleep(feedInterval)
	}
}

// nextProducer returns the producer of a partition's next batch. Only some batches are
// transactions, because a marker after every record would hide an offset that is one too high.
func (t *pipelineTest) nextProducer(p *inputPartition) *producer {
	turn := (p.batches+int(p.number))%transactionInterval == 0
	if t.plan.Transactions != NoTransactions && (turn || p.inputs[p.fed].aborted) {
		return &p.transactional
	}
	return &p.plain
}

func (t *pipelineTest) nextBatch(p *inputPartition, producer *producer) batch.Batch {
	b := producer.newBatch()
	first := p.inputs[p.fed]
	for i := p.fed; t.due(p, i) && p.inputs[i].aborted == first.aborted; i++ {
		r := p.inputs[i].stored
		if i > p.fed && b.Size()+sizeOf(r) > batchBytes {
			break
		}
		b.Append(kafka.Timestamp(time.Now().UnixMilli()), r.Key, r.Value, r.Headers...)
	}
	return b.Build()
}
