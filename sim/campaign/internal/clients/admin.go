package clients

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The code in admin*.go is the client that creates, alters and deletes topics, reassigns
// partitions, elects leaders and changes the voter set.
//
// It is the only client that changes the topics in harness.Ledger, and it makes one change at a
// time, so the expected metadata follows from its responses.

const (
	// temporaryTopicsMax limits the temporary topics that exist at once.
	temporaryTopicsMax = 4
	// partitionsMax limits the partitions of a topic.
	partitionsMax = 8
	// In one out of longNamesOneIn single-node runs, temporary topics have names of maximum length.
	longNamesOneIn = 4
)

// admin is the only client that changes metadata. It sends one request at a time and records each
// outcome in the ledger, which holds the expected metadata.
type admin struct {
	*harness.Actor
	names int
	// autoCreated counts the topics requested through auto-creation.
	autoCreated int
	operator    operator
	defaults    defaults
	// unregistered is set once the admin has sent UnregisterBroker for a running broker.
	unregistered bool
}

// NewAdmin returns the admin role. A run has exactly one, which also creates the initial topics.
func NewAdmin(a *harness.Actor) harness.Role {
	d := &admin{Actor: a, operator: operator{broker: kafka.NoBroker}}
	a.Prepare = d.setup
	a.TakesCues = true
	return d
}

// setup creates the initial topics, retrying until they exist.
func (a *admin) setup(t *task.Task) {
	for _, shape := range a.Run.Shape.Topics {
		var topic *harness.Topic
		for topic == nil || topic.ID.IsZero() {
			if topic == nil {
				topic = a.Run.Ledger.Add(shape.Name, shape.Partitions, check.Event(a.Run.Recorder.Stamp()))
				topic.Retention, topic.Compacted = shape.Retention, shape.Compacted
				for _, entry := range shape.Settings {
					s := topic.Setting(entry.Name)
					s.Value, s.Since = entry.Value, check.Never
				}
			}
			a.Count++
			op := chance.New(uint64(a.Count), "setup")
			a.create(t, &op, topic)
			if topic.ID.IsZero() {
				CheckTopics(a.Actor, t, &op)
			}
		}
	}
	a.Run.TopicsCreated, a.Run.Ready = true, a.Run.Shape.Takeover == 0
}

// Step performs one operation.
func (a *admin) Step(t *task.Task, op *chance.Stream) {
	if a.Run.LayoutFrozen() {
		a.deleteRecords(t, op)
		CheckTopics(a.Actor, t, op)
		return
	}
	if a.Cue != nil {
		a.interrupt(t, op)
		return
	}
	if a.traitStep(t, op) {
		return
	}
	switch kind := op.Below(32); {
	case kind < 3:
		a.createTopic(t, op)
	case kind < 5:
		if topic := a.pickTemporary(op); topic != nil && a.Run.Shape.Traits.DeletionDisabled {
			a.checkDeletionDisabled(t, op, topic)
		} else if topic != nil {
			a.deleteTopic(t, topic)
			a.recreate(t, op, topic)
		}
	case kind < 7:
		a.createPartitions(t, op)
	case kind < 11:
		a.alterConfigs(t, op)
	case kind < 15:
		a.deleteRecords(t, op)
	case kind < 20:
		CheckTopics(a.Actor, t, op)
	case kind < 24:
		describeConfigs(a.Actor, t, op)
	case kind < 28:
		sendQuery(a.Actor, t, op)
	default:
		a.operate(t, op)
	}
}

// interrupt changes the partition or the broker on which a cue has reported an operation.
func (a *admin) interrupt(t *task.Task, op *chance.Stream) {
	s := a.Run.Shape
	target := a.Run.Ledger.ByID[a.Cue.Partition.Topic]
	mayDelete := target != nil && target.Temporary && !target.AutoCreated &&
		target.Deleted == check.Never && !s.Traits.DeletionDisabled
	// The operator of the workload Healing must know all reassignments.
	mayReassign := s.Nodes > 1 && s.Workload != shape.Healing
	switch kind := op.Below(12); {
	case kind < 6 && mayDelete:
		a.deleteTopic(t, target)
		a.recreate(t, op, target)
	case kind < 4 && mayReassign && a.Run.IsReassigning(a.Cue.Partition):
		a.cancelReassignment(t, op)
	case kind < 6 && mayReassign:
		a.reassign(t, op)
	case kind < 7 && s.Traits.UnregistersBrokers:
		a.unregisterBroker(t, op)
	case kind < 9 && s.Nodes > 1:
		a.operate(t, op)
	case kind%2 == 0:
		a.alterConfigs(t, op)
	default:
		a.deleteRecords(t, op)
	}
}

// createTopic creates a temporary topic, possibly reusing a name.
func (a *admin) createTopic(t *task.Task, op *chance.Stream) {
	if a.countTemporary() >= temporaryTopicsMax {
		return
	}
	name := a.temporaryName(int(op.Below(uint64(a.names) + 1)))
	if old := a.Run.Ledger.Named(name); old != nil && old.Deleted == check.Never {
		a.names++
		name = a.temporaryName(a.names)
	}
	a.createTemporary(t, op, name)
}

// temporaryName returns a name for a temporary topic. In some single-node runs the name has the
// maximum length, which leaves little space for suffixes in the names of its partition directories.
func (a *admin) temporaryName(number int) string {
	name := fmt.Sprintf("brief-%d", number)
	draw := chance.New(a.Run.Shape.Seed, "topic names")
	if a.Run.Shape.Nodes > 1 || !draw.OneIn(longNamesOneIn) {
		return name
	}
	return strings.Repeat("o", kafka.TopicNameMax-len(name)) + name
}

// countTemporary counts the temporary topics that may exist.
func (a *admin) countTemporary() (count int) {
	for _, other := range a.Run.Ledger.Topics {
		if other.Temporary && !other.AutoCreated && other.Deleted == check.Never && !other.Rejected {
			count++
		}
	}
	return count
}

// createTemporary creates a temporary topic under an unused name.
func (a *admin) createTemporary(t *task.Task, op *chance.Stream, name string) *harness.Topic {
	topic := a.Run.Ledger.Add(name, 1+int32(op.Below(3)), check.Event(a.Run.Recorder.Stamp()))
	topic.Temporary = true
	settings := a.Run.Shape.WithoutFixed(shape.DrawSegments(op))
	if tiers := op.Fork("tiers"); tiers.OneIn(2) {
		settings = a.Run.Shape.Tier(name, settings)
	}
	for _, entry := range settings {
		topic.Setting(entry.Name).Value = entry.Value
		topic.Setting(entry.Name).Since = check.Never
	}
	a.create(t, op, topic)
	return topic
}

// create sends CreateTopics and records the outcome.
func (a *admin) create(t *task.Task, op *chance.Stream, topic *harness.Topic) {
	var settings []config.Entry
	for _, s := range topic.Settings {
		settings = append(settings, config.Entry{Name: s.Name, Value: s.Value})
	}
	replicas := a.Run.Shape.ReplicationFactor()
	request := harness.CreateTopic(topic.Name, topic.Partitions, replicas, settings...)
	call, response := a.Call(t, request)
	reply, ok := response.(*kmsg.CreateTopicsResponse)
	if !ok || len(reply.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].ErrorCode); {
	case code == kafka.None:
		a.created(topic, reply.Topics[0].TopicID, check.Event(call.Returned))
	case code == kafka.ErrTopicAlreadyExists && !topic.Temporary:
		// An earlier attempt during setup succeeded.
	case a.Run.MayRejectTiering(code):
	case harness.RejectsChange(code) && !a.Run.Tolerates(code):
		a.FailOnLoss("CreateTopics for %s failed with %v", topic.Name, code)
	}
}

func (a *admin) created(topic *harness.Topic, id kafka.TopicID, now check.Event) {
	if problem := a.Run.Ledger.Confirm(topic, id, now); problem != "" {
		a.FailOnLoss("%s", problem)
	}
	for _, s := range topic.Settings {
		s.Since = min(s.Since, now)
	}
	topic.PartitionsSince, topic.Created = now, now
}

// pickTemporary returns a random temporary topic, or nil.
func (a *admin) pickTemporary(op *chance.Stream) *harness.Topic {
	var list []*harness.Topic
	for _, other := range a.Run.Ledger.Topics {
		if other.Temporary && !other.AutoCreated && other.Deleted == check.Never && !other.ID.IsZero() {
			list = append(list, other)
		}
	}
	if len(list) == 0 {
		return nil
	}
	return list[op.Below(uint64(len(list)))]
}

// recreate recreates and deletes a topic several times in a row, as scripts do to empty it. A
// lagging node must not confuse the successive topics of the same name.
func (a *admin) recreate(t *task.Task, op *chance.Stream, topic *harness.Topic) {
	if a.Run.Shape.Nodes < 2 || !op.OneIn(2) {
		return
	}
	for range 1 + op.Below(4) {
		if topic.Deleted == check.Never {
			return
		}
		topic = a.createTemporary(t, op, topic.Name)
		if topic.ID.IsZero() {
			return
		}
		a.deleteTopic(t, topic)
	}
}

// deleteTopic deletes a topic, by its ID.
func (a *admin) deleteTopic(t *task.Task, topic *harness.Topic) {
	request := harness.DeleteTopic(topic.ID)
	sentBefore := topic.DeleteSent != check.Never
	topic.DeleteSent = min(topic.DeleteSent, check.Event(a.Run.Recorder.Stamp()))
	call, response := a.Call(t, request)
	reply, ok := response.(*kmsg.DeleteTopicsResponse)
	if !ok || len(reply.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].ErrorCode); {
	case code == kafka.None, code == kafka.ErrUnknownTopicID && sentBefore:
		topic.Deleted = check.Event(call.Returned)
	case harness.RejectsChange(code) && !a.Run.Tolerates(code):
		a.FailOnLoss("DeleteTopics for %s failed with %v", topic.Name, code)
	}
}

// createPartitions adds a partition to a topic.
func (a *admin) createPartitions(t *task.Task, op *chance.Stream) {
	target, _ := a.DrawPartition(op)
	if target == nil || target.PartitionsMax >= partitionsMax || target.Temporary {
		return
	}
	wanted := target.PartitionsMax + 1
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.SetVersion(harness.DrawVersion(op, 0, 3))
	request.TimeoutMillis = harness.AdminTimeoutMillis
	one := kmsg.NewCreatePartitionsRequestTopic()
	one.Topic, one.Count = target.Name, wanted
	request.Topics = append(request.Topics, one)
	target.PartitionsMax = wanted
	call, response := a.Call(t, request)
	reply, ok := response.(*kmsg.CreatePartitionsResponse)
	if !ok || len(reply.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].ErrorCode); {
	case code == kafka.None:
		target.Partitions, target.PartitionsSince = wanted, check.Event(call.Returned)
	case harness.RejectsChange(code) && !a.Run.Tolerates(code):
		a.FailOnLoss("CreatePartitions to %d partitions of %s failed with %v", wanted, target.Name, code)
	}
}

// deleteRecords advances a partition's log start offset.
func (a *admin) deleteRecords(t *task.Task, op *chance.Stream) {
	target, partition := a.DrawPartition(op)
	if tiering := a.Run.Shape.Tiering; target == nil || target.Temporary ||
		tiering != nil && tiering.KeepsRecords {
		return
	}
	before := kafka.NoOffset
	if !op.OneIn(4) {
		k := &Cursor{Topic: target, Partition: partition}
		end := ListOffset(a.Actor, t, k, kafka.LatestTimestamp, 1)
		if end == nil {
			return
		}
		before = kafka.Offset(op.Below(uint64(end.Offset) + 1))
	}
	request := harness.DeleteRecords(harness.DrawVersion(op, 0, 2), target.Name, partition, before)
	called := a.Run.Recorder.Stamp()
	id := target.Partition(partition)
	conn := a.Client.Leader(t, id)
	epoch := a.Run.LeaderEpoch(id)
	call, response := harness.Call(t, conn, request)
	o := a.Run.Recorder.Operation(a.Process, called)
	h := a.Run.Recorder.Of(target)
	reply, ok := response.(*kmsg.DeleteRecordsResponse)
	start := kafka.NoOffset
	if ok && len(reply.Topics) == 1 && len(reply.Topics[0].Partitions) == 1 {
		part := &reply.Topics[0].Partitions[0]
		start = kafka.Offset(part.LowWatermark)
		o.Outcome, o.Return = a.deleteOutcome(target, kafka.ErrorCode(part.ErrorCode), call)
		if o.Outcome == check.OK && !a.Run.HasLedSince(conn.Broker(), id, epoch) {
			// A leader that was deposed before responding returns its local log start offset, which the new
			// leader may not share.
			o.Outcome, o.Return = check.Unknown, check.Never
		}
	}
	h.Deletes = append(h.Deletes, check.DeleteRecords{Operation: o,
		Partition: id, Before: before, LogStart: start})
}

func (a *admin) deleteOutcome(target *harness.Topic, code kafka.ErrorCode,
	call *client.Call) (check.Outcome, check.Event) {
	switch {
	case code == kafka.None:
		return check.OK, check.Event(call.Returned)
	case code == kafka.ErrPolicyViolation && target.Compacted && !target.Retention:
		return check.Failed, check.Event(call.Returned) // the topic has no delete policy
	case code == kafka.ErrOffsetOutOfRange:
		// OFFSET_OUT_OF_RANGE is legal here. The requested offset was derived from an end offset that a
		// broker reported earlier, and that broker may have been killed since.
		return check.Failed, check.Event(call.Returned)
	case harness.RejectsChange(code) && !a.Run.Tolerates(code):
		a.FailOnLoss("DeleteRecords for %s failed with %v", target.Name, code)
	}
	return check.Unknown, check.Never
}

// One out of traitsEvery admin operations exercises a trait: an optional feature that the seed has
// enabled for this run. See shape.Traits.
const traitsEvery = 10

// traitStep occasionally performs a trait-specific operation and reports whether it did.
func (a *admin) traitStep(t *task.Task, op *chance.Stream) bool {
	draw := op.Fork("traits")
	if !draw.OneIn(traitsEvery) {
		return false
	}
	has := a.Run.Shape.Traits
	var jobs []func(*task.Task, *chance.Stream)
	for _, one := range []struct {
		has bool
		job func(*task.Task, *chance.Stream)
	}{{has.AutoCreatesTopics, a.autoCreateTopic}, {has.UnregistersBrokers, a.unregisterBroker},
		{has.CancelsReassignments, a.cancelReassignment}, {has.Balances, a.balance},
		{has.AltersBrokerConfigs, a.changeDefault}, {a.Run.Shape.Tiering != nil, a.switchTiering}} {
		if one.has {
			jobs = append(jobs, one.job)
		}
	}
	if len(jobs) == 0 {
		return false
	}
	jobs[draw.Below(uint64(len(jobs)))](t, &draw)
	return true
}
