package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// sendsMax limits a plain producer's attempts to send a batch.
const sendsMax = 4

// plainProducer is a non-idempotent producer, whose retries may create duplicates.
type plainProducer struct {
	*harness.Actor
	shared *Producers
}

// NewPlain returns the role of a producer without idempotence.
func (p *Producers) NewPlain(a *harness.Actor) harness.Role {
	a.ShortTimeouts = true
	return &plainProducer{Actor: a, shared: p}
}

// plainBatch is a batch that a plain producer is sending.
type plainBatch struct {
	topic     *harness.Topic
	partition int32
	bytes     batch.Batch
	record    *harness.Produced
	// inDoubt is set if an earlier attempt may have succeeded.
	inDoubt bool
}

func (s *plainBatch) on() kafka.TopicPartition { return s.topic.Partition(s.partition) }

// Step sends batches to distinct partitions, with retries.
func (p *plainProducer) Step(t *task.Task, op *chance.Stream) {
	if many := op.Fork("pipelined"); p.Run.Shape.Groups == nil && many.OneIn(pipelinedOneIn) {
		p.pipeline(t, &many)
		return
	}
	acks := []int16{check.AcksAll, check.AcksAll, check.AcksLeader, check.AcksNone}[op.Below(4)]
	if acks == check.AcksLeader && p.Run.Shape.Nodes > 1 {
		acks = check.AcksAll // with acks=1, a leader crash could lose acknowledged records
	}
	var all []*plainBatch
	for range 1 + op.Below(3) {
		target, partition := p.DrawPartition(op)
		if target == nil || slices.ContainsFunc(all, func(s *plainBatch) bool {
			return s.topic == target && s.partition == partition
		}) {
			continue
		}
		p.Count++
		b, contents := p.Run.Builder.Build(
			client.Origin{Client: uint32(p.Process), Operation: p.Count},
			p.shared.drawBatch(p.Actor, op, target), client.Anonymous())
		record := p.Run.Recorder.Produce(p.Process, 0, target, partition, contents)
		record.Call = check.Never
		if acks == check.AcksNone {
			record.Acks = acks
		}
		all = append(all, &plainBatch{topic: target, partition: partition, bytes: b, record: record})
	}
	for sends := 1; len(all) > 0 && sends <= sendsMax; sends++ {
		all = p.send(t, op, acks, all)
	}
}

// send sends one request to each leader and returns the batches to retry.
func (p *plainProducer) send(t *task.Task, op *chance.Stream, acks int16,
	all []*plainBatch) (retries []*plainBatch) {
	for len(all) > 0 {
		conn := p.Client.Leader(t, all[0].on())
		if conn == nil {
			return append(retries, all...)
		}
		request := harness.NewProduce(acks)
		var here, rest []*plainBatch
		for _, one := range all {
			if !p.Client.Leads(conn, one.on()) {
				rest = append(rest, one)
				continue
			}
			request.Add(one.topic, one.partition, one.bytes)
			here = append(here, one)
		}
		call := conn.Send(request.Finish(op), acks != check.AcksNone)
		p.recordSends(call, here)
		if acks != check.AcksNone {
			retries = append(retries, p.await(t, conn, call, here)...)
		}
		all = rest
	}
	return retries
}

// recordSends records that batches were sent.
func (p *plainProducer) recordSends(call *client.Call, all []*plainBatch) {
	for _, one := range all {
		one.record.Sends++
		if one.record.Call == check.Never {
			one.record.Call = check.Event(call.Called)
		}
	}
}

// await handles a response and returns the batches to retry.
func (p *plainProducer) await(t *task.Task, conn *client.Conn, call *client.Call,
	all []*plainBatch) (retries []*plainBatch) {
	response := conn.Await(t, call, 0)
	if response == nil {
		for _, one := range all {
			one.inDoubt = true
		}
		return all
	}
	reply := response.(*kmsg.ProduceResponse)
	for _, one := range all {
		if p.handleResult(one, call, harness.ProduceResult(reply, one.topic, one.partition)) {
			retries = append(retries, one)
		}
	}
	return retries
}

// handleResult handles the result for one batch and reports whether to retry.
func (p *plainProducer) handleResult(one *plainBatch, call *client.Call,
	response *kmsg.ProduceResponseTopicPartition) (retry bool) {
	if response == nil {
		p.Fail("the Produce response omits partition %d of %s", one.partition, one.topic.Name)
		return false
	}
	code := kafka.ErrorCode(response.ErrorCode)
	switch {
	case code == kafka.None:
		one.record.Outcome, one.record.Return = check.OK, check.Event(call.Returned)
		one.record.Base = kafka.Offset(response.BaseOffset)
		traceCodec(p.Actor, one.topic, one.bytes.Codec())
		p.TraceEvent("acked", one.topic.Name, int64(one.partition), response.BaseOffset)
		return false
	case harness.RejectsProduce(code):
		checkRejection(p.Run, p.Actor, one.topic, one.bytes, call.Called, code)
		if !one.inDoubt {
			one.record.Outcome, one.record.Return = check.Failed, check.Event(call.Returned)
		}
		return false
	case !harness.IsRetriableProduce(code):
		p.Fail("%s-%d: Produce returned %v", one.topic.Name, one.partition, code)
	}
	one.inDoubt = true
	return true
}
