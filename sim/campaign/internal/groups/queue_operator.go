package groups

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// queueOperator creates the topics, observes the groups' progress and makes administrative changes.
type queueOperator struct {
	*harness.Actor
	shared      *queueWorkload
	coordinator coordinator
	// deletes enables DeleteRecords, and resets enables offset resets. Both exempt records from some
	// checks.
	deletes, resets bool
}

func (w *queueWorkload) newOperator(a *harness.Actor) harness.Role {
	draw := chance.New(a.Run.Shape.Seed, "queue operator")
	o := &queueOperator{Actor: a, shared: w, deletes: draw.OneIn(3), resets: draw.OneIn(3)}
	a.Prepare, a.ThinkTime = o.setup, 80*time.Millisecond
	return o
}

// retry repeats an attempt until it succeeds. The harness fails a run in which it never does.
func retry(t *task.Task, attempt func() bool) {
	for !attempt() {
		t.Sleep(retryPause)
	}
}

// setup creates the source topic last, so every broker that has it also has the group settings.
func (o *queueOperator) setup(t *task.Task) {
	retry(t, func() bool { return o.create(t, &o.shared.deadLetters) })
	q := &kmsg.IncrementalAlterConfigsRequest{Version: 1}
	for _, g := range o.shared.groups {
		resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceName: g.id,
			ResourceType: kmsg.ConfigResourceTypeGroupConfig}
		for _, entry := range g.settings() {
			resource.Configs = append(resource.Configs,
				kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: entry.Name, Value: &entry.Value})
		}
		q.Resources = append(q.Resources, resource)
	}
	retry(t, func() bool { return o.apply(t, q, kafka.None) })
	retry(t, func() bool { return o.create(t, &o.shared.jobs) })
}

func (o *queueOperator) create(t *task.Task, target *topic) bool {
	replicas := int16(min(3, o.Run.Shape.Nodes))
	q := harness.CreateTopic(target.Name, target.Partitions, replicas, target.Settings...)
	return o.apply(t, q, kafka.ErrTopicAlreadyExists) &&
		clients.FindTopic(o.Actor, t, target.Name, &target.id)
}

// apply sends a request to any broker and reports whether it succeeded. The parameter repeated is
// the error that a retry gets if an earlier attempt succeeded, so it also counts as success.
func (o *queueOperator) apply(t *task.Task, q kmsg.Request, repeated kafka.ErrorCode) bool {
	_, response := o.Call(t, q)
	if response == nil {
		return false
	}
	failed := func(code kafka.ErrorCode) bool { return code != kafka.None && code != repeated }
	if harness.HasCode(response, func(code kafka.ErrorCode) bool {
		return failed(code) && harness.RejectsChange(code) && !isTransient(code) &&
			!o.Run.MayRejectTiering(code)
	}) {
		o.Fail("%s failed: %+v", kmsg.NameForKey(q.Key()), response)
	}
	return !harness.HasCode(response, failed)
}

// Step implements harness.Role.
func (o *queueOperator) Step(t *task.Task, op *chance.Stream) {
	g, mayMove := oneOf(op, o.shared.groups...), !o.Run.LayoutFrozen()
	switch choice := op.Below(24); {
	case !g.assigned:
	case choice == 0 && o.resets:
		o.reset(t, op, g)
	case choice == 1 && mayMove && o.shared.jobs.Partitions < partitionsMax:
		o.addPartition(t)
	case choice >= 2 && choice < 5 && o.deletes:
		o.deleteRecords(t, op)
	case choice >= 5 && choice < 9 && mayMove && o.Run.Shape.Nodes > 1:
		o.moveLeader(t, op)
	case choice == 9:
		o.findShareCoordinator(t, g)
	default:
		o.describe(t, g)
	}
}

// Finish implements harness.Role.
func (o *queueOperator) Finish(*task.Task) { o.coordinator.close() }

// findShareCoordinator checks that a broker can parse a key whose group ID may contain colons.
func (o *queueOperator) findShareCoordinator(t *task.Task, g *queueGroup) {
	o.apply(t, &kmsg.FindCoordinatorRequest{Version: 6, CoordinatorType: 2,
		CoordinatorKeys: []string{g.id + ":" + o.shared.jobs.id.String() + ":0"}}, kafka.None)
}

// addPartition adds a partition. Groups that already use the topic must read it from offset 0.
func (o *queueOperator) addPartition(t *task.Task) {
	added := o.shared.jobs.Partitions
	for _, g := range o.shared.groups {
		if g.assigned {
			g.period(added).Start = 0
		}
	}
	q := &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: harness.AdminTimeoutMillis,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: jobsTopic, Count: added + 1}}}
	retry(t, func() bool { return o.apply(t, q, kafka.ErrInvalidPartitions) })
	o.shared.jobs.Partitions++
	o.Run.Sometimes(harness.QueuePartitionAdded, true)
}

// deleteRecords advances a partition's log start offset almost to the log end, so that it deletes
// records that workers are still processing.
func (o *queueOperator) deleteRecords(t *task.Task, op *chance.Stream) {
	partition := o.shared.drawPartition(op)
	o.copyLog(t, partition)
	l := &o.shared.logs[partition]
	start := max(0, l.end()-kafka.Offset(op.Below(20)))
	for i := range start {
		l.entries[i].Removable = true
	}
	q := harness.DeleteRecords(2, jobsTopic, partition, start)
	q.TimeoutMillis = 100
	_, response := o.CallLeader(t, o.shared.jobs.partition(partition), q)
	o.Run.Sometimes(harness.JobsDeleted, succeeded(response))
}

// moveLeader tries to move the leader of a source partition or a share coordinator.
func (o *queueOperator) moveLeader(t *task.Task, op *chance.Stream) {
	name, partition := oneOf(op, jobsTopic, kafka.ShareGroupStateTopic), o.shared.drawPartition(op)
	nodes := int32(o.Run.Shape.Nodes)
	var replicas []int32
	for i := int32(op.Below(uint64(nodes))); len(replicas) < int(min(3, nodes)); i++ {
		replicas = append(replicas, 1+i%nodes)
	}
	o.Call(t, harness.Reassignment(0, name, partition, replicas))
	o.Call(t, &kmsg.ElectLeadersRequest{Version: 2, TimeoutMillis: harness.AdminTimeoutMillis,
		Topics: []kmsg.ElectLeadersRequestTopic{{Topic: name, Partitions: []int32{partition}}}})
}
