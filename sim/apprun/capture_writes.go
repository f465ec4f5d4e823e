package apprun

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/jepsen/history"
	"odradek/sim/apprun/bridge"
)

// decompressedMax limits the records of one batch.
const decompressedMax = 256 << 20

// produce records one partition of a Produce request.
func (c *Capture) produce(x *bridge.Exchange, to *kmsg.ProduceRequestTopic,
	p kmsg.ProduceRequestTopicPartition) {
	t := c.resolve(to.Topic, to.TopicID)
	if t == nil || p.Partition < 0 {
		return
	}
	call := t.call(x.Process.Name, p.Partition)
	call.Acks = history.AcksOf(x.Request.(*kmsg.ProduceRequest).Acks)
	b, _, err := batch.Next(p.Records)
	if err == nil {
		err = c.describeBatch(&call, b)
	}
	if err != nil {
		x.OnResponse(func() {
			if result := x.ProduceResult(to, p.Partition); result != nil && result.ErrorCode == 0 {
				c.recorder.Incomplete(fmt.Sprintf("decode a batch for %s: %v", t.name, err))
			}
		})
		return
	}
	t.transactional = t.transactional || b.IsTransactional()
	t.oldest = min(t.oldest, b.BaseTimestamp(), b.MaxTimestamp())
	c.declareExpiry(t)
	send := c.recorder.Invoke(history.Send, call)
	x.OnResponse(func() {
		result := x.ProduceResult(to, p.Partition)
		switch {
		case x.Replaced:
			send.Unknown("a fault has replaced the response")
		case result == nil:
			send.Unknown("the response omits the partition")
		case result.ErrorCode == 0 && c.resolve(to.Topic, to.TopicID) != t:
			send.Unknown("the topic was recreated")
			c.recorder.Incomplete(t.name + " was recreated while a send was in flight")
		default:
			send.Produced(kafka.ErrorCode(result.ErrorCode), result.BaseOffset)
		}
	})
}

// describeBatch adds the records and the producer of a batch to a send.
func (c *Capture) describeBatch(call *history.Event, b batch.Batch) error {
	err := c.eachRecord(b, func(r batch.Record) {
		call.Values = append(call.Values, history.ValueOf(r.Value))
		call.Keys = append(call.Keys, history.ValueOf(r.Key))
		call.Tombstones = append(call.Tombstones, r.Value == nil)
	})
	if err != nil {
		return err
	}
	if len(call.Values) == 0 {
		return batch.ErrCorrupt
	}
	if !slices.ContainsFunc(call.Keys, func(key string) bool { return key != history.Null }) {
		call.Keys = nil
	}
	if !slices.Contains(call.Tombstones, true) {
		call.Tombstones = nil
	}
	if b.ProducerID() >= 0 && b.BaseSequence() >= 0 {
		call.Producer = producerSession(int64(b.ProducerID()), int16(b.ProducerEpoch()))
		call.Sequence = new(int64(b.BaseSequence()))
	}
	if b.IsTransactional() {
		call.Txn = c.transactionOf(call.Producer)
	}
	return nil
}

func (c *Capture) eachRecord(b batch.Batch, visit func(batch.Record)) error {
	if err := b.Check(); err != nil {
		return err
	}
	limits := batch.Limits{Codecs: &c.codecs, Passing: true, DecompressedMax: decompressedMax}
	records := b.Records(limits)
	for records.Next() {
		visit(records.Record())
	}
	return records.Err()
}

func producerSession(producerID int64, epoch int16) string {
	return fmt.Sprintf("%d/%d", producerID, epoch)
}

// transactionOf names a session's transaction, which lasts from a send to a successful EndTxn.
func (c *Capture) transactionOf(producer string) string {
	if c.transactions[producer] == "" {
		c.begun++
		c.transactions[producer] = fmt.Sprint("txn-", c.begun)
	}
	return c.transactions[producer]
}

func (c *Capture) endTransaction(x *bridge.Exchange, request *kmsg.EndTxnRequest) {
	producer := producerSession(request.ProducerID, request.ProducerEpoch)
	name := c.transactions[producer]
	if name == "" {
		return // it has no records, or has ended
	}
	f := history.Abort
	if request.Commit {
		f = history.Commit
	}
	end := c.recorder.Invoke(f, history.Event{Process: x.Process.Name, Txn: name})
	x.OnResponse(func() {
		code := kafka.ErrorCode(x.Response.(*kmsg.EndTxnResponse).ErrorCode)
		if code != kafka.None {
			end.Unknown(code.String())
			return
		}
		end.OK(history.Event{})
		if c.transactions[producer] == name {
			delete(c.transactions, producer)
		}
	})
}
