package apprun

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/apprun/bridge"
	"odradek/sim/server"
)

type trackedProducer struct {
	process         *bridge.Process
	transactionalID string
}

type openTransaction struct {
	// inputs are the records whose output or offset is part of the transaction.
	inputs map[*input]bool
	// offsets has the offsets that the transaction commits, and written the end of its records.
	offsets map[groupPartition]int64
	written map[topicPartition]int64
}

func (k *tracker) produceRequest(x *bridge.Exchange, r *kmsg.ProduceRequest) {
	for _, topic := range r.Topics {
		name := x.TopicName(topic.Topic, topic.TopicID)
		if name == "" {
			continue // no running broker knows the topic ID
		}
		for _, entry := range topic.Partitions {
			b, _, err := batch.Next(entry.Records)
			if err != nil {
				continue // the broker rejects it
			}
			w := write{x, r, &topic, topicPartition{name, entry.Partition}, b}
			x.OnResponse(func() { k.noteEnd(w) })
			if slices.Contains(k.plan.Outputs, name) {
				k.sendsOutput(w)
			} else {
				k.sendsElsewhere(w)
			}
		}
	}
}

// write is one partition of a Produce request.
type write struct {
	*bridge.Exchange
	request   *kmsg.ProduceRequest
	topic     *kmsg.ProduceRequestTopic
	partition topicPartition
	batch     batch.Batch
}

// result returns the partition's part of the response, or nil.
func (w write) result() *kmsg.ProduceResponseTopicPartition {
	return w.ProduceResult(w.topic, w.partition.number)
}

// describe returns how the write is made.
func (w write) describe() string {
	how := fmt.Sprint("with acks=", w.request.Acks)
	if w.request.TransactionID != nil {
		how = "in a transaction"
	} else if w.request.Acks == -1 {
		how = "with acks=all"
	}
	if w.batch.ProducerID() == kafka.NoProducerID {
		how += ", without idempotence"
	}
	return how
}

// noteEnd records how far a successful write has extended its partition.
func (k *tracker) noteEnd(w write) {
	r := w.result()
	if r == nil || r.ErrorCode != 0 {
		return
	}
	written := k.written
	if id := w.request.TransactionID; id != nil {
		written = k.transaction(w.Exchange, *id).written
	}
	written[w.partition] = max(written[w.partition], r.BaseOffset+int64(w.batch.RecordCount()))
}

func (k *tracker) sendsOutput(w write) {
	text := fmt.Sprintf("sends its output to %s %s", w.Broker.Name(), w.describe())
	k.eachInput(w.partition.topic, w.batch, func(in *input, delta int64) {
		s := k.newRequest(w.Exchange, text)
		in.add(s)
		in.sent = true
		if id := w.request.TransactionID; id != nil {
			k.transaction(w.Exchange, *id).inputs[in] = true
		}
		w.OnResponse(func() { k.produced(w, in, s, delta) })
	})
}

func (k *tracker) sendsElsewhere(w write) {
	topic := w.partition.topic
	k.otherTopic = topic
	s := k.newStep(w.Exchange, fmt.Sprintf("sends it to topic %.300q", topic))
	k.eachInput(topic, w.batch, func(in *input, _ int64) {
		in.add(s)
		if in.divertedTo != topic {
			in.divertedTo = topic
			k.usage(topic).diverted++
		}
	})
}

// produced completes the step that has sent an output. delta is its position in the batch.
func (k *tracker) produced(w write, in *input, s *storyStep, delta int64) {
	r := w.result()
	if r == nil || !s.resolve(r.ErrorCode) {
		return
	}
	// A retry follows a fault, or else a response that took too long.
	precedes := func(other *storyStep) bool {
		return other.wrote != nil && other.wrote.events == len(k.events) && other.took < slowResponse
	}
	in.fansOut = in.fansOut || (in.fetches == 1 && slices.ContainsFunc(in.steps, precedes))
	s.wrote = &acknowledgedWrite{
		scanPosition: scanPosition{w.partition, r.BaseOffset + delta},
		broker:       w.Broker.Name(),
		batch:        batchIDOf(w.batch),
		events:       len(k.events),
	}
	s.outcome = "written to " + s.wrote.String()
}

// truncation finds the acknowledged outputs that a former leader removes.
func (k *tracker) truncation(n *server.Node, topic string, partition int32, offset int64) {
	if !slices.Contains(k.plan.Outputs, topic) {
		return
	}
	p := topicPartition{topic, partition}
	removes := func(s *storyStep) bool {
		w := s.wrote
		return w != nil && s.broker == "" && w.broker == n.Name() && w.partition == p &&
			w.offset >= offset
	}
	truncation := &storyStep{at: k.cluster.Now(), who: n.Name(), text: fmt.Sprintf(
		"truncates %v to offset %d, because the new leader lacks the write", p, offset)}
	for _, in := range k.inputs {
		if i := slices.IndexFunc(in.steps, removes); i >= 0 {
			in.steps[i].broker = n.Name()
			in.add(truncation)
		}
	}
}

func (k *tracker) transaction(x *bridge.Exchange, id string) *openTransaction {
	key := trackedProducer{x.Process, id}
	if k.transactions[key] == nil {
		k.transactions[key] = &openTransaction{
			inputs:  map[*input]bool{},
			offsets: map[groupPartition]int64{},
			written: map[topicPartition]int64{},
		}
	}
	return k.transactions[key]
}

func (k *tracker) endTxn(x *bridge.Exchange, r *kmsg.EndTxnRequest) {
	txn := k.transaction(x, r.TransactionalID)
	s := k.newRequest(x, "aborts the transaction")
	if r.Commit {
		s.text = "commits the transaction"
	}
	for in := range txn.inputs {
		in.add(s)
	}
	x.OnResponse(func() {
		if !s.resolve(x.Response.(*kmsg.EndTxnResponse).ErrorCode) {
			return
		}
		delete(k.transactions, trackedProducer{x.Process, r.TransactionalID})
		if !r.Commit {
			return
		}
		for p, offset := range txn.offsets {
			k.advance(x, p, offset)
		}
		for p, end := range txn.written {
			k.written[p] = max(k.written[p], end)
		}
	})
}
