package clients

import (
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Some client libraries pipeline requests without limit, while a broker reads only a limited number
// of requests ahead on each connection. This file tests that combination. Runs with consumer groups
// skip the test, because the groups would take too long to read all the records that it writes.
const (
	// pipelinedRequests is the pipeline depth, which exceeds the broker's read-ahead.
	pipelinedRequests = 1100
	// A non-idempotent producer pipelines in one out of pipelinedOneIn steps.
	pipelinedOneIn = 300
)

// pipeline sends many small batches over one connection before it reads any response. It does not
// retry.
func (p *plainProducer) pipeline(t *task.Task, op *chance.Stream) {
	target, partition := p.DrawPartition(op)
	if target == nil {
		return
	}
	conn := p.Client.Leader(t, target.Partition(partition))
	if conn == nil {
		return
	}
	all := make([]*plainBatch, pipelinedRequests)
	calls := make([]*client.Call, pipelinedRequests)
	for i := range all {
		p.Count++
		b, contents := p.Run.Builder.Build(
			client.Origin{Client: uint32(p.Process), Operation: p.Count},
			client.Shape{Records: 1, ValueBytes: 20, Keys: true, Few: target.Compacted,
				Timestamp: p.World.Clock.Wall()}, client.Anonymous())
		record := p.Run.Recorder.Produce(p.Process, 0, target, partition, contents)
		record.Call = check.Never
		all[i] = &plainBatch{topic: target, partition: partition, bytes: b, record: record}
		request := harness.NewProduce(check.AcksAll)
		request.Add(target, partition, b)
		calls[i] = conn.Send(request.Finish(op), true)
		p.recordSends(calls[i], all[i:i+1])
	}
	for i, call := range calls {
		p.await(t, conn, call, all[i:i+1])
	}
}
