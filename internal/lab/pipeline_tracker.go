package lab

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/lab/bridge"
	"odradek/sim/server"
)

// eventsMax limits the faults, starts and exits that are kept for stories.
const eventsMax = 100_000

// tracker follows the input records through the application's requests.
type tracker struct {
	*pipelineTest
	isApp  func(*bridge.Process) bool
	events []bridge.Event
	// transactions has the open transaction of each producer.
	transactions map[trackedProducer]*openTransaction
	// otherTopic is a topic other than the output to which the application has produced, or "".
	otherTopic string
}

type trackedProducer struct {
	process         *bridge.Process
	transactionalID string
}

type openTransaction struct {
	// inputs are the records whose output or offset is part of the transaction.
	inputs map[*input]bool
	// offsets has the offsets that the transaction commits.
	offsets map[*inputPartition]int64
}

func track(t *pipelineTest, isApp func(*bridge.Process) bool) *tracker {
	k := &tracker{pipelineTest: t, isApp: isApp, transactions: map[trackedProducer]*openTransaction{}}
	t.cluster.Observe(bridge.Observer{Event: k.event, Request: k.request, Truncation: k.truncation})
	return k
}

func (k *tracker) event(e bridge.Event) {
	relevant := e.Kind == bridge.Fault || e.Kind == bridge.Launch || e.Kind == bridge.Exit
	if relevant && len(k.events) < eventsMax {
		k.events = append(k.events, e)
	}
}

func (k *tracker) request(x *bridge.Exchange) {
	if !k.isApp(x.Process) {
		return
	}
	switch r := x.Request.(type) {
	case *kmsg.FetchRequest:
		k.fetchRequest(x, r)
		x.OnResponse(func() { k.fetched(x) })
	case *kmsg.ShareFetchRequest:
		k.shareFetch(x, r)
		x.OnResponse(func() { k.countDeliveries(x) })
		x.OnResponse(func() { k.fetched(x) })
	case *kmsg.ShareAcknowledgeRequest:
		k.shareAcknowledge(x, r)
	case *kmsg.ProduceRequest:
		k.produceRequest(x, r)
	case *kmsg.ListOffsetsRequest:
		x.OnResponse(func() { k.listedOffsets(x) })
	case *kmsg.OffsetCommitRequest:
		k.offsetCommit(x, r)
	case *kmsg.TxnOffsetCommitRequest:
		k.txnOffsetCommit(x, r)
	case *kmsg.EndTxnRequest:
		k.endTxn(x, r)
	}
}

// inputPartition returns a partition of the input topic, or nil for any other.
func (k *tracker) inputPartition(topic string, number int32) *inputPartition {
	if topic != k.plan.Input || number < 0 || int(number) >= len(k.partitions) {
		return nil
	}
	return k.partitions[number]
}

func (k *tracker) newStep(x *bridge.Exchange, text string) *storyStep {
	return &storyStep{at: k.cluster.Now(), who: x.Process.Name, text: text}
}

// newRequest returns the step for a request that awaits its response.
func (k *tracker) newRequest(x *bridge.Exchange, text string) *storyStep {
	s := k.newStep(x, text)
	s.outcome = "no response"
	s.broker = x.Broker.Name()
	x.OnResponse(func() { s.took = k.cluster.Now() - s.at })
	return s
}

// resolve records a request's error code, and reports whether the request has succeeded.
func (s *storyStep) resolve(code int16) bool {
	if code != 0 {
		s.outcome = kafka.ErrorCode(code).String()
		return false
	}
	s.outcome = ""
	s.broker = ""
	return true
}

// fetchRequest notes the partitions in which a consumer has chosen its offset. A share group does
// so only when the broker handles its request.
func (k *tracker) fetchRequest(x *bridge.Exchange, r *kmsg.FetchRequest) {
	for _, topic := range r.Topics {
		name := x.TopicName(topic.Topic, topic.TopicID)
		for _, entry := range topic.Partitions {
			if p := k.inputPartition(name, entry.Partition); p != nil {
				p.consumer = x.Process
				p.fetchOffset = entry.FetchOffset
			}
		}
	}
}

func (k *tracker) fetched(x *bridge.Exchange) {
	s := k.newStep(x, "fetches it")
	for _, f := range x.Fetched() {
		p := k.inputPartition(f.Topic, f.Partition)
		if p == nil || (f.ErrorCode != kafka.None && f.ErrorCode != kafka.ErrOffsetOutOfRange) {
			continue
		}
		if p.consumer != x.Process {
			p.consumer, p.fetchOffset = x.Process, 0
		}
		if f.ErrorCode == kafka.ErrOffsetOutOfRange {
			k.event(bridge.Event{At: s.at, Kind: bridge.Fault, Who: s.who, Text: fmt.Sprintf(
				"gets OFFSET_OUT_OF_RANGE for %s-%d from %s", f.Topic, f.Partition, x.Broker.Name())})
		}
		k.eachInput(f.Batches, k.plan.inputID, func(in *input, offset int64) {
			if in.offset < 0 {
				in.offset = offset
			}
			if offset < p.fetchOffset {
				return // the client skips the start of the batch
			}
			if !in.fetched {
				k.progressAt = s.at
			}
			in.fetched = true
			in.commitSent = false
			in.add(s)
		})
	}
}

// eachInput visits the records in a message that match an input.
func (k *tracker) eachInput(batches []byte, by selector, visit func(in *input, offset int64)) {
	for b := range bridge.Batches(batches) {
		// The broker rejects a malformed batch, and a story can do without it.
		_ = k.eachRecord(b, by, func(r Record, in *input) {
			if in != nil {
				visit(in, int64(b.Offset(r)))
			}
		})
	}
}

func (k *tracker) produceRequest(x *bridge.Exchange, r *kmsg.ProduceRequest) {
	how := fmt.Sprint("with acks=", r.Acks)
	if r.TransactionID != nil {
		how = "in a transaction"
	} else if r.Acks == -1 {
		how = "with acks=all"
	}
	for _, topic := range r.Topics {
		if name := x.TopicName(topic.Topic, topic.TopicID); name != k.plan.Output {
			k.producedElsewhere(x, name, &topic)
			continue
		}
		for _, p := range topic.Partitions {
			text := fmt.Sprintf("sends its output to %s %s", x.Broker.Name(), how)
			if b, _, err := batch.Next(p.Records); err == nil && b.ProducerID() == kafka.NoProducerID {
				text += ", without idempotence"
			}
			k.eachInput(p.Records, k.plan.outputID, func(in *input, delta int64) {
				s := k.newRequest(x, text)
				in.add(s)
				if r.TransactionID != nil {
					k.transaction(x, *r.TransactionID).inputs[in] = true
				}
				x.OnResponse(func() { k.produced(x, s, x.ProduceResult(&topic, p.Partition), delta) })
			})
		}
	}
}

func (k *tracker) producedElsewhere(x *bridge.Exchange, name string, t *kmsg.ProduceRequestTopic) {
	if name == "" {
		return // no running broker knows the topic ID
	}
	k.otherTopic = name
	s := k.newStep(x, fmt.Sprintf("sends it to topic %.300q", name))
	for _, p := range t.Partitions {
		k.eachInput(p.Records, k.plan.inputID, func(in *input, _ int64) { in.add(s) })
	}
}

func (k *tracker) produced(x *bridge.Exchange, s *storyStep, r *kmsg.ProduceResponseTopicPartition,
	delta int64) {
	if r == nil || !s.resolve(r.ErrorCode) {
		return
	}
	s.wrote = &acknowledgedWrite{scanPosition{r.Partition, r.BaseOffset + delta}, x.Broker.Name()}
	s.outcome = fmt.Sprintf("written to %s-%d offset %d", k.plan.Output, r.Partition, s.wrote.offset)
}

// truncation finds the acknowledged outputs that a former leader removes.
func (k *tracker) truncation(n *server.Node, topic string, partition int32, offset int64) {
	if topic != k.plan.Output {
		return
	}
	removes := func(s *storyStep) bool {
		w := s.wrote
		return w != nil && s.broker == "" && w.broker == n.Name() && w.partition == partition &&
			w.offset >= offset
	}
	truncation := &storyStep{at: k.cluster.Now(), who: n.Name(), text: fmt.Sprintf(
		"truncates %s-%d to offset %d, because the new leader lacks the write", topic, partition, offset)}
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
		k.transactions[key] = &openTransaction{map[*input]bool{}, map[*inputPartition]int64{}}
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
		if r.Commit {
			for p, offset := range txn.offsets {
				k.advance(p, offset)
			}
		}
	})
}
