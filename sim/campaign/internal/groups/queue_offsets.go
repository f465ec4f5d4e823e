package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/jepsen/check/queues"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// describe records a group's start offsets and lags. It returns each partition's new history entry,
// or nil for a partition that had an error. The entries are valid until the next call.
func (o *queueOperator) describe(t *task.Task,
	g *queueGroup) (all [partitionsMax]*queues.Progress) {
	wanted := kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: jobsTopic}
	for p := range o.shared.jobs.Partitions {
		wanted.Partitions = append(wanted.Partitions, p)
	}
	q := &kmsg.DescribeShareGroupOffsetsRequest{Version: 1,
		Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{
			{GroupID: g.id, Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{wanted}}}}
	stale := o.shared.hasDeposedLeader()
	operation := o.Run.Recorder.Operation(o.Process, o.Run.Recorder.Stamp())
	reply, ok := o.coordinator.call(t, o.Actor, g.id, q).(*kmsg.DescribeShareGroupOffsetsResponse)
	if !ok {
		return all
	}
	if harness.HasCode(reply, isPermanent) {
		o.Fail("DescribeShareGroupOffsets failed: %+v", reply.Groups)
	}
	operation.Return, operation.Outcome = check.Event(o.Run.Recorder.Stamp()), check.OK
	for _, topic := range reply.Groups[0].Topics {
		for _, p := range topic.Partitions {
			if period := g.period(p.Partition); p.ErrorCode == 0 {
				period.Progress = append(period.Progress, queues.Progress{Operation: operation,
					Start: kafka.Offset(p.StartOffset), Lag: p.Lag, Stale: stale})
				all[p.Partition] = &period.Progress[len(period.Progress)-1]
			}
		}
	}
	return all
}

func isPermanent(code kafka.ErrorCode) bool { return code != kafka.None && !isTransient(code) }

// reset stops a group's workers, moves one start offset and begins a new period of its history.
//
// Limit of Q-StartMonotonic: An offset reset that gets no response from a running coordinator
// may take effect later. Its share partition is then checked only for contents, isolation and
// liveness.
func (o *queueOperator) reset(t *task.Task, op *chance.Stream, g *queueGroup) {
	partition := o.shared.drawPartition(op)
	g.paused = true
	retry(t, func() bool { return g.active == 0 })
	o.describe(t, g)
	o.copyLog(t, partition)
	previous := g.period(partition)
	next := &queues.Period{MayReset: previous.MayReset,
		Start: max(0, o.shared.logs[partition].end()-kafka.Offset(op.Below(40)))}
	q := &kmsg.AlterShareGroupOffsetsRequest{GroupID: g.id,
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: jobsTopic,
			Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{
				{Partition: partition, StartOffset: int64(next.Start)}}}}}
	retry(t, func() bool {
		if !o.coordinator.connect(t, o.Actor, g.id) {
			return false
		}
		n := o.Run.Cluster.Node(o.coordinator.conn.Broker())
		incarnation := n.Incarnations()
		response := o.coordinator.call(t, o.Actor, g.id, q)
		if response == nil {
			next.MayReset = next.MayReset || n.Up() && n.Incarnations() == incarnation
		} else if harness.HasCode(response, func(code kafka.ErrorCode) bool {
			// NON_EMPTY_GROUP is legal until crashed members expire
			return isPermanent(code) && code != kafka.ErrNonEmptyGroup
		}) {
			o.Fail("AlterShareGroupOffsets failed: %+v", response)
		}
		return succeeded(response)
	})
	for _, f := range previous.Fetches {
		if f.Return == check.Never { // a fetch without a response may still acquire records
			next.Fetches = append(next.Fetches, f)
		}
	}
	g.histories[partition].Periods = append(g.histories[partition].Periods, next)
	g.paused = false
	o.Run.Sometimes(harness.ShareOffsetsReset, !next.MayReset)
}
