package groups

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	// reusedKey is the only key that several records share, so compaction removes only records with
	// this key.
	reusedKey = "reused"
	// jobHeader is a record header that must be preserved when the record is copied to the dead-letter
	// topic.
	jobHeader = "job"
)

// producer writes jobs. It never retries, because the checks take the set of jobs from the log and
// not from responses.
type producer struct {
	*harness.Actor
	shared *queueWorkload
}

func (w *queueWorkload) newProducer(a *harness.Actor) harness.Role {
	a.ShortTimeouts, a.ThinkTime = true, 4*a.ThinkTime
	return &producer{a, w}
}

// Step implements harness.Role.
func (p *producer) Step(t *task.Task, op *chance.Stream) {
	if p.shared.ready() {
		b, _ := p.build(op, batch.NewBuilder())
		p.produce(t, p.shared.drawPartition(op), b, nil)
	}
}

func (w *queueWorkload) drawPartition(op *chance.Stream) int32 {
	return int32(op.Below(uint64(w.jobs.Partitions)))
}

// build returns a batch of unique records and their hashes.
func (p *producer) build(op *chance.Stream, builder *batch.Builder) (batch.Batch, []check.Hash) {
	if op.OneIn(4) {
		builder.Working(p.Run.Codecs()).Compress(batch.Codec(1+op.Below(4)), batch.DefaultLevel)
	}
	var hashes []check.Hash
	for i := range oneOf(op, 1, 1, 2, 3, 5, 12) {
		name := fmt.Sprintf("%d.%d.%d", p.Process, p.Count, i)
		padding := strings.Repeat("x", oneOf(op, 0, 0, 10, 10, 100, 500))
		c := client.Content{Key: []byte(oneOf(op, name, reusedKey)), Value: []byte(name + padding)}
		if op.OneIn(4) {
			c.Headers = []batch.Header{{Key: jobHeader, Value: []byte(name)}}
		}
		builder.Append(p.World.Clock.Wall(), c.Key, c.Value, c.Headers...)
		hashes = append(hashes, c.Hash())
	}
	return builder.Build(), hashes
}

func (p *producer) produce(t *task.Task, partition int32, b batch.Batch,
	transactionalID *string) bool {
	_, response := p.CallLeader(t, p.shared.jobs.partition(partition), &kmsg.ProduceRequest{
		Version: 12, TransactionID: transactionalID, Acks: -1, TimeoutMillis: harness.AdminTimeoutMillis,
		Topics: []kmsg.ProduceRequestTopic{{Topic: jobsTopic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: b}}}}})
	return succeeded(response)
}

// succeeded reports whether there is a response and it has no error at any level.
func succeeded(response kmsg.Response) bool {
	return response != nil &&
		!harness.HasCode(response, func(code kafka.ErrorCode) bool { return code != kafka.None })
}

// transactor writes jobs in transactions, and aborts some. After any error it reinitializes.
type transactor struct {
	producer
	coordinator coordinator
	// id is kafka.NoProducerID until it is initialized.
	id        kafka.ProducerID
	epoch     kafka.ProducerEpoch
	sequences [partitionsMax]kafka.Sequence
	// open holds the records of the current transaction.
	open []check.Hash
}

func (w *queueWorkload) newTransactor(a *harness.Actor) harness.Role {
	a.ShortTimeouts, a.ThinkTime = true, 8*a.ThinkTime
	return &transactor{producer: producer{a, w}, coordinator: coordinator{transactional: true},
		id: kafka.NoProducerID}
}

// Step implements harness.Role.
func (p *transactor) Step(t *task.Task, op *chance.Stream) {
	switch {
	case p.id == kafka.NoProducerID:
		p.initialize(t)
	case len(p.open) > 0 && op.OneIn(2):
		p.end(t, op.OneIn(2))
	case p.shared.ready():
		partition := p.shared.drawPartition(op)
		b, hashes := p.build(op,
			batch.NewBuilder().Producer(p.id, p.epoch, p.sequences[partition]).Transactional())
		p.open = append(p.open, hashes...)
		p.sequences[partition] += kafka.Sequence(len(hashes))
		if !p.produce(t, partition, b, &p.Name) {
			p.id = kafka.NoProducerID
		}
	}
}

// Finish aborts the open transaction.
func (p *transactor) Finish(t *task.Task) {
	for len(p.open) > 0 && !p.initialize(t) {
		t.Sleep(retryPause)
	}
	p.coordinator.close()
}

func (p *transactor) initialize(t *task.Task) bool {
	q := kmsg.NewPtrInitProducerIDRequest()
	q.Version, q.TransactionalID, q.TransactionTimeoutMillis = 5, &p.Name, 5000
	reply, ok := p.coordinator.call(t, p.Actor, p.Name, q).(*kmsg.InitProducerIDResponse)
	if ok = ok && reply.ErrorCode == 0; ok {
		p.begin(reply.ProducerID, reply.ProducerEpoch)
	}
	return ok
}

func (p *transactor) begin(id int64, epoch int16) {
	p.id, p.epoch, p.open = kafka.ProducerID(id), kafka.ProducerEpoch(epoch), nil
	clear(p.sequences[:])
}

func (p *transactor) end(t *task.Task, commit bool) {
	now := check.Event(p.Run.Recorder.Stamp())
	for _, hash := range p.open {
		p.shared.endSent[hash] = now
	}
	reply, ok := p.coordinator.call(t, p.Actor, p.Name, &kmsg.EndTxnRequest{Version: 5,
		TransactionalID: p.Name, ProducerID: int64(p.id), ProducerEpoch: int16(p.epoch),
		Commit: commit}).(*kmsg.EndTxnResponse)
	if p.id = kafka.NoProducerID; ok && reply.ErrorCode == 0 {
		p.begin(reply.ProducerID, reply.ProducerEpoch)
	}
}
