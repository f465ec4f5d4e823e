package gateway

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	linger = 10 * time.Millisecond
	// bufferBytesMax limits the total size of the unsent records. A single larger record is still
	// accepted, once the buffer is empty.
	bufferBytesMax = 256 << 10
)

// producer implements gateway.Producer. This file sends records; commit.go ends transactions.
type producer struct {
	*Gateway
	config    gateway.ProducerConfig
	committer *calls.Committer // holds the producer ID and epoch
	outputs   []*output        // sorted by partition
	// bufferedBytes is the size of the outputs' open batches.
	bufferedBytes int
	sending       bool  // the sender task is running
	err           error // the first failure; nothing is sent afterwards
}

// output is a producer's state for one partition.
type output struct {
	gateway.TopicPartition
	open     *batch.Builder // nil without unsent records
	inFlight batch.Batch
	// The first records of open and inFlight, if ProducerConfig.Batching is set.
	openFirst, inFlightFirst gateway.Record

	sequence kafka.Sequence // the sequence number of the next record
	offsets  []int64        // the offsets of the records acknowledged since the last commit
}

// NewProducer implements gateway.Gateway.
func (g *Gateway) NewProducer(c gateway.ProducerConfig) (gateway.Producer, error) {
	const version2 = true
	committer := g.calls.NewCommitter(c, version2)
	initialized := false
	err := g.calls.Call("initialize producer "+c.TransactionalID, func(t calls.Transport) error {
		if !initialized {
			if err := committer.WithRecords.Initialize(t, c.Timeout); err != nil {
				return err
			}
			initialized = true
		}
		return committer.Initialize(t)
	})
	if err != nil {
		return nil, err
	}
	return &producer{Gateway: g, config: c, committer: committer}, nil
}

// Acknowledged returns the offsets of the records that p, a producer of this package, has written
// to a partition since its last commit.
func Acknowledged(p gateway.Producer, to gateway.TopicPartition) []int64 {
	return p.(*producer).output(to).offsets
}

// Send implements gateway.Producer.
func (p *producer) Send(to gateway.TopicPartition, r gateway.Record) {
	if p.bufferedBytes+len(r.Key)+len(r.Value) > bufferBytesMax || p.endsBatch(to, &r) {
		p.drain()
	}
	if p.err != nil {
		return
	}
	x := &p.committer.WithRecords
	x.Open = p.committer.Transactional()
	o := p.output(to)
	if o.open == nil {
		if o.open = batch.NewBuilder(); p.config.Batching != nil {
			o.openFirst = r.Clone()
		}
		o.open.Producer(kafka.ProducerID(x.ProducerID), kafka.ProducerEpoch(x.Epoch), o.sequence)
		if x.Open {
			o.open.Transactional()
		}
	}
	var headers []batch.Header
	for _, h := range r.Headers {
		headers = append(headers, batch.Header(h))
	}
	before := o.open.Size()
	o.open.Append(kafka.Timestamp(r.Timestamp), r.Key, r.Value, headers...)
	o.sequence++
	p.bufferedBytes += o.open.Size() - before
	if !p.sending {
		p.sending = true
		p.task.Loop().Spawn("sender", p.sendAll)
	}
}

// endsBatch reports whether r does not fit in its partition's open batch. Every topic is strict.
func (p *producer) endsBatch(to gateway.TopicPartition, r *gateway.Record) bool {
	if p.config.Batching == nil {
		return false
	}
	bytesMax := p.config.Batching(to.Topic).BytesMax
	open := p.output(to).open
	return bytesMax > 0 && open != nil && gateway.AppendedBytes(open.Size(), r) > bytesMax
}

func (p *producer) output(to gateway.TopicPartition) *output {
	i, found := slices.BinarySearchFunc(p.outputs, to, (*output).Compare)
	if !found {
		p.outputs = slices.Insert(p.outputs, i, &output{TopicPartition: to})
	}
	return p.outputs[i]
}

// drain waits until all records are acknowledged or p.err is set.
func (p *producer) drain() {
	deadline := p.task.Now().Plus(p.config.Timeout)
	for p.sending && p.err == nil {
		if p.wake.Wait(p.task, deadline, "produce responses") != nil {
			p.err = cmp.Or(p.err, errTimeout)
		}
	}
}

// sendAll is the sender task. It keeps at most one batch per partition in flight.
func (p *producer) sendAll(t *task.Task) {
	t.Sleep(linger)
	for p.bufferedBytes > 0 && p.err == nil {
		var round []*output
		for _, o := range p.outputs {
			if o.open != nil {
				o.inFlight, o.inFlightFirst, o.open = o.open.Build(), o.openFirst, nil
				round = append(round, o)
			}
		}
		p.bufferedBytes = 0
		err := retry(t, t.Now().Plus(p.config.Timeout),
			func() error { return p.sendRound(p.newTransport(t), round) })
		p.err = cmp.Or(p.err, err)
	}
	p.sending = false
	p.wake.Broadcast()
}

// sendRound sends the unacknowledged batches, with one request per leader.
func (p *producer) sendRound(t *transport, round []*output) error {
	for _, o := range round {
		if o.inFlight == nil || p.err != nil {
			continue
		}
		l, err := p.router.leader(t, o.TopicPartition)
		if err != nil {
			return err
		}
		r, err := call[*kmsg.ProduceResponse](t, l.address, p.request(l.address))
		if err != nil {
			return p.router.check(o.TopicPartition, err)
		}
		if err := p.acknowledge(r); err != nil {
			return err
		}
	}
	return nil
}

func (p *producer) request(to env.Address) *kmsg.ProduceRequest {
	q := &kmsg.ProduceRequest{Version: 12, TransactionID: calls.Nullable(p.config.TransactionalID),
		Acks: -1, TimeoutMillis: millis(requestTimeout)}
	for _, o := range p.outputs {
		if o.inFlight == nil || p.router.leaders[o.TopicPartition].address != to {
			continue
		}
		if len(q.Topics) == 0 || q.Topics[len(q.Topics)-1].Topic != o.Topic {
			q.Topics = append(q.Topics, kmsg.ProduceRequestTopic{Topic: o.Topic})
		}
		topic := &q.Topics[len(q.Topics)-1]
		topic.Partitions = append(topic.Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: o.Partition, Records: o.inFlight})
	}
	return q
}

// acknowledge records the offsets of the batches that succeeded. It returns the error of the first
// batch that failed.
func (p *producer) acknowledge(r *kmsg.ProduceResponse) (err error) {
	for _, topic := range r.Topics {
		for _, part := range topic.Partitions {
			o := p.output(gateway.TopicPartition{Topic: topic.Topic, Partition: part.Partition})
			switch part.ErrorCode {
			case 0:
				for i := range int64(o.inFlight.RecordCount()) {
					o.offsets = append(o.offsets, part.BaseOffset+i)
				}
				o.inFlight = nil
			case kerr.ConcurrentTransactions.Code:
				err = cmp.Or(err, gateway.CodeError(part.ErrorCode))
			default:
				err = cmp.Or(err, p.batchError(o, gateway.CodeError(part.ErrorCode)))
			}
		}
	}
	return err
}

// batchError describes the failure of a partition's batch.
func (p *producer) batchError(o *output, err error) error {
	cause := gateway.CauseOf(err)
	if cause == gateway.NotRejected || p.config.Batching == nil {
		return p.router.check(o.TopicPartition, err)
	}
	return &gateway.Rejection{TopicPartition: o.TopicPartition, Cause: cause, Err: err,
		First: o.inFlightFirst, Records: int(o.inFlight.RecordCount()), Bytes: len(o.inFlight)}
}

// ID implements gateway.Producer.
func (p *producer) ID() (int64, error) { return p.committer.WithRecords.ProducerID, nil }
