package clients

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// reassign reassigns a partition to random brokers. On a single node it repeats the current
// assignment.
func (a *admin) reassign(t *task.Task, op *chance.Stream) {
	target, partition := a.DrawPartition(op)
	if target == nil || target.DeleteSent != check.Never {
		return
	}
	id := target.Partition(partition)
	if leader := a.Client.Leader(t, id); leader != nil {
		a.assign(t, op, leader, target, partition, a.drawReplicas(op, leader.Broker()))
	}
	if target.Temporary {
		// A late request for an earlier topic of that name may change the assignment.
		a.Run.Ledger.Assigned[id] = nil
	}
}

// assign requests a replica assignment for a partition.
func (a *admin) assign(t *task.Task, op *chance.Stream, broker *client.Conn, target *harness.Topic,
	partition int32, replicas []int32) {
	request := harness.Reassignment(harness.DrawVersion(op, 0, 1), target.Name, partition, replicas)
	id := target.Partition(partition)
	before, known := a.Run.Ledger.Assigned[id]
	a.Run.Ledger.Assigned[id] = nil
	reply, ok := harness.Request(t, broker, request)
	if !ok {
		return
	}
	code := kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode)
	certain := !known || before != nil
	switch {
	case code == kafka.None && certain:
		a.Run.Ledger.Assigned[id] = replicas
	case harness.RejectsChange(code) && known:
		a.Run.Ledger.Assigned[id] = before
	case harness.RejectsChange(code):
		delete(a.Run.Ledger.Assigned, id)
	}
	if harness.RejectsChange(code) && !a.Run.Tolerates(code) && !a.mayBeUnregistered(code) {
		a.FailOnLoss("%s-%d: reassignment failed: %v", target.Name, partition, code)
	}
}

// drawReplicas chooses an assignment: the leader on a single node, otherwise random brokers in
// random order.
func (a *admin) drawReplicas(op *chance.Stream, leader kafka.BrokerID) []int32 {
	nodes := a.Run.Shape.Nodes
	if nodes < 2 {
		return []int32{int32(leader)}
	}
	var all []int32
	first := op.Below(uint64(nodes))
	for i := range 2 + op.Below(uint64(nodes)-1) {
		all = append(all, 1+int32((first+i)%uint64(nodes)))
	}
	return all
}

// cancelReassignment cancels a reassignment. Unless a cue reports an operation in progress, it
// starts one first. The controller must then remove the replicas that were being added, and no
// reassignment may remain. harness.Run.ReplicaBlocker checks this.
func (a *admin) cancelReassignment(t *task.Task, op *chance.Stream) {
	target, partition := a.DrawPartition(op)
	if target == nil || target.Temporary {
		return
	}
	broker := a.Client.Any(t)
	if broker == nil {
		return
	}
	if a.Cue == nil {
		a.assign(t, op, broker, target, partition, a.drawReplicas(op, broker.Broker()))
	}
	request := harness.Reassignment(harness.DrawVersion(op, 0, 1), target.Name, partition, nil)
	id := target.Partition(partition)
	sent, known := a.Run.Ledger.Assigned[id]
	a.Run.Ledger.Assigned[id] = nil // unknown until a response arrives
	reply, ok := harness.Request(t, broker, request)
	if !ok {
		return
	}
	code := kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode)
	a.Run.Sometimes(harness.ReassignmentCancelled, code == kafka.None)
	switch {
	case code == kafka.None && (sent != nil || !known):
		delete(a.Run.Ledger.Assigned, id) // the previous assignment remains
	case harness.RejectsChange(code) && known:
		a.Run.Ledger.Assigned[id] = sent
	case harness.RejectsChange(code):
		delete(a.Run.Ledger.Assigned, id)
	}
	if harness.RejectsChange(code) && code != kafka.ErrNoReassignmentInProgress &&
		!a.Run.Tolerates(code) {
		a.FailOnLoss("%s-%d: cancelling the reassignment failed: %v", target.Name, partition, code)
	}
}
