package admin

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/history"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	// temporaryTopicsMax limits the temporary topics that exist at once.
	temporaryTopicsMax = 4
	// partitionsMax is how many partitions a topic grows to.
	partitionsMax = 8
	// One single-node run in longNamesOneIn uses topic names of maximum length.
	longNamesOneIn = 4
)

// admin is the only client that changes metadata. It works sequentially, so its responses determine
// the ledger.
type admin struct {
	*harness.Actor
	names int
	// autoCreated counts the topics requested through auto-creation.
	autoCreated int
	operator    operator
	defaults    defaults
	// unregistered is set once it has sent UnregisterBroker for a running broker.
	unregistered bool
}

// New returns the admin role. A run has exactly one, which also creates the initial topics.
func New(a *harness.Actor) harness.Role {
	d := &admin{Actor: a, operator: operator{broker: kafka.NoBroker}}
	a.Prepare = d.setup
	return d
}

func (d *admin) Finish(*task.Task) {}

// setup creates the initial topics, retrying until they exist.
func (d *admin) setup(t *task.Task) {
	for _, shape := range d.Run.Shape.Topics {
		var made *history.Topic
		for made == nil || made.ID.IsZero() {
			if made == nil {
				made = d.Run.Ledger.Add(shape.Name, shape.Partitions, check.Event(d.Run.Recorder.Stamp()))
				made.Retention, made.Compacted = shape.Retention, shape.Compacted
				for _, entry := range shape.Settings {
					s := made.Setting(entry.Name)
					s.Value, s.Since = entry.Value, check.Never
				}
			}
			d.Count++
			op := chance.New(uint64(d.Count), "setup")
			d.create(t, &op, made)
			if made.ID.IsZero() {
				clients.CheckTopics(d.Actor, t, &op)
			}
		}
	}
	d.Run.TopicsCreated, d.Run.Ready = true, d.Run.Shape.Takeover == 0
}

// Step performs one operation.
func (d *admin) Step(t *task.Task, op *chance.Stream) {
	if d.Run.LayoutFrozen() {
		d.deleteRecords(t, op)
		clients.CheckTopics(d.Actor, t, op)
		return
	}
	if d.traitStep(t, op) {
		return
	}
	switch kind := op.Below(32); {
	case kind < 3:
		d.createTopic(t, op)
	case kind < 5:
		if doomed := d.pickTemporary(op); doomed != nil && d.Run.Shape.Traits.DeletionDisabled {
			d.checkDeletionDisabled(t, op, doomed)
		} else if doomed != nil {
			d.deleteTopic(t, doomed)
			d.recreate(t, op, doomed)
		}
	case kind < 7:
		d.createPartitions(t, op)
	case kind < 11:
		d.alterConfigs(t, op)
	case kind < 15:
		d.deleteRecords(t, op)
	case kind < 20:
		clients.CheckTopics(d.Actor, t, op)
	case kind < 24:
		describeConfigs(d.Actor, t, op)
	case kind < 28:
		sendQuery(d.Actor, t, op)
	default:
		d.operate(t, op)
	}
}

// createTopic creates a temporary topic, possibly reusing a name.
func (d *admin) createTopic(t *task.Task, op *chance.Stream) {
	if d.countTemporary() >= temporaryTopicsMax {
		return
	}
	name := d.temporaryName(int(op.Below(uint64(d.names) + 1)))
	if old := d.Run.Ledger.Named(name); old != nil && old.Deleted == check.Never {
		d.names++
		name = d.temporaryName(d.names)
	}
	d.createTemporary(t, op, name)
}

// temporaryName returns a name for a temporary topic. In some single-node runs it has the maximum
// length, which leaves no space for a directory suffix.
func (d *admin) temporaryName(number int) string {
	name := fmt.Sprintf("brief-%d", number)
	draw := chance.New(d.Run.Shape.Seed, "topic names")
	if d.Run.Shape.Nodes > 1 || !draw.OneIn(longNamesOneIn) {
		return name
	}
	return strings.Repeat("o", kafka.TopicNameMax-len(name)) + name
}

// countTemporary counts the temporary topics that may exist.
func (d *admin) countTemporary() (living int) {
	for _, other := range d.Run.Ledger.Topics {
		if other.Temporary && !other.AutoCreated && other.Deleted == check.Never && !other.Rejected {
			living++
		}
	}
	return living
}

// createTemporary creates a temporary topic under an unused name.
func (d *admin) createTemporary(t *task.Task, op *chance.Stream, name string) *history.Topic {
	made := d.Run.Ledger.Add(name, 1+int32(op.Below(3)), check.Event(d.Run.Recorder.Stamp()))
	made.Temporary = true
	for _, entry := range shape.DrawSegments(op) {
		made.Setting(entry.Name).Value = entry.Value
		made.Setting(entry.Name).Since = check.Never
	}
	d.create(t, op, made)
	return made
}

// create sends CreateTopics and records the outcome.
func (d *admin) create(t *task.Task, op *chance.Stream, made *history.Topic) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.SetVersion(7)
	request.TimeoutMillis = rpc.AdminTimeoutMillis
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = made.Name, made.Partitions,
		int16(d.Run.Shape.Nodes)
	for _, s := range made.Settings {
		config := kmsg.NewCreateTopicsRequestTopicConfig()
		config.Name, config.Value = s.Name, kmsg.StringPtr(s.Value)
		one.Configs = append(one.Configs, config)
	}
	request.Topics = append(request.Topics, one)
	call, response := d.Call(t, request)
	reply, ok := response.(*kmsg.CreateTopicsResponse)
	if !ok || len(reply.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].ErrorCode); {
	case code == kafka.None:
		d.created(made, reply.Topics[0].TopicID, check.Event(call.Returned))
	case code == kafka.ErrTopicAlreadyExists && !made.Temporary:
		// An earlier attempt during setup succeeded.
	case rpc.RejectsChange(code) && !d.Run.Tolerates(code):
		d.FailOnLoss("CreateTopics for %s failed with %v", made.Name, code)
	}
}

func (d *admin) created(made *history.Topic, id kafka.TopicID, now check.Event) {
	if wrong := d.Run.Ledger.Confirm(made, id, now); wrong != "" {
		d.FailOnLoss("%s", wrong)
	}
	for _, s := range made.Settings {
		s.Since = min(s.Since, now)
	}
	made.PartitionsSince, made.Created = now, now
}

// pickTemporary returns a random temporary topic, or nil.
func (d *admin) pickTemporary(op *chance.Stream) *history.Topic {
	var list []*history.Topic
	for _, other := range d.Run.Ledger.Topics {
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
// lagging node must distinguish the incarnations.
func (d *admin) recreate(t *task.Task, op *chance.Stream, doomed *history.Topic) {
	if d.Run.Shape.Nodes < 2 || !op.OneIn(2) {
		return
	}
	for range 1 + op.Below(4) {
		if doomed.Deleted == check.Never {
			return
		}
		doomed = d.createTemporary(t, op, doomed.Name)
		if doomed.ID.IsZero() {
			return
		}
		d.deleteTopic(t, doomed)
	}
}

// deleteTopic deletes a topic, by its ID.
func (d *admin) deleteTopic(t *task.Task, doomed *history.Topic) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.SetVersion(6)
	request.TimeoutMillis = rpc.AdminTimeoutMillis
	one := kmsg.NewDeleteTopicsRequestTopic()
	one.TopicID = doomed.ID
	request.Topics = append(request.Topics, one)
	doubted := doomed.DeleteSent != check.Never
	doomed.DeleteSent = min(doomed.DeleteSent, check.Event(d.Run.Recorder.Stamp()))
	call, response := d.Call(t, request)
	reply, ok := response.(*kmsg.DeleteTopicsResponse)
	if !ok || len(reply.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].ErrorCode); {
	case code == kafka.None, code == kafka.ErrUnknownTopicID && doubted:
		doomed.Deleted = check.Event(call.Returned)
	case rpc.RejectsChange(code) && !d.Run.Tolerates(code):
		d.FailOnLoss("DeleteTopics for %s failed with %v", doomed.Name, code)
	}
}

// createPartitions gives a topic more partitions.
func (d *admin) createPartitions(t *task.Task, op *chance.Stream) {
	target, _ := d.DrawPartition(op)
	if target == nil || target.PartitionsMax >= partitionsMax || target.Temporary {
		return
	}
	wanted := target.PartitionsMax + 1
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.SetVersion(rpc.DrawVersion(op, 0, 3))
	request.TimeoutMillis = rpc.AdminTimeoutMillis
	one := kmsg.NewCreatePartitionsRequestTopic()
	one.Topic, one.Count = target.Name, wanted
	request.Topics = append(request.Topics, one)
	target.PartitionsMax = wanted
	call, response := d.Call(t, request)
	reply, ok := response.(*kmsg.CreatePartitionsResponse)
	if !ok || len(reply.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].ErrorCode); {
	case code == kafka.None:
		target.Partitions, target.PartitionsSince = wanted, check.Event(call.Returned)
	case rpc.RejectsChange(code) && !d.Run.Tolerates(code):
		d.FailOnLoss("CreatePartitions to %d partitions of %s failed with %v", wanted, target.Name, code)
	}
}

// deleteRecords advances a partition's log start offset.
func (d *admin) deleteRecords(t *task.Task, op *chance.Stream) {
	target, partition := d.DrawPartition(op)
	if target == nil || target.Temporary {
		return
	}
	before := kafka.NoOffset
	if !op.OneIn(4) {
		k := &clients.Cursor{Topic: target, Partition: partition}
		end := clients.ListOffset(d.Actor, t, k, kafka.LatestTimestamp, 1)
		if end == nil {
			return
		}
		before = kafka.Offset(op.Below(uint64(end.Offset) + 1))
	}
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.SetVersion(rpc.DrawVersion(op, 0, 2))
	request.TimeoutMillis = rpc.AdminTimeoutMillis
	group := kmsg.NewDeleteRecordsRequestTopic()
	group.Topic = target.Name
	one := kmsg.NewDeleteRecordsRequestTopicPartition()
	one.Partition, one.Offset = partition, int64(before)
	group.Partitions = append(group.Partitions, one)
	request.Topics = append(request.Topics, group)
	called := d.Run.Recorder.Stamp()
	id := target.Partition(partition)
	conn := d.Client.Leader(t, id)
	epoch := d.Run.LeaderEpoch(id)
	call, response := rpc.Call(t, conn, request)
	o := d.Run.Recorder.Operation(d.Process, called)
	h := d.Run.Recorder.Of(target)
	reply, ok := response.(*kmsg.DeleteRecordsResponse)
	start := kafka.NoOffset
	if ok && len(reply.Topics) == 1 && len(reply.Topics[0].Partitions) == 1 {
		part := &reply.Topics[0].Partitions[0]
		start = kafka.Offset(part.LowWatermark)
		o.Outcome, o.Return = d.deleteOutcome(target, kafka.ErrorCode(part.ErrorCode), call)
		if o.Outcome == check.OK && !d.Run.HasLedSince(conn.Broker(), id, epoch) {
			// A leader that was deposed before responding returns its own log start offset.
			o.Outcome, o.Return = check.Unknown, check.Never
		}
	}
	h.Deletes = append(h.Deletes, check.DeleteRecords{Operation: o,
		Partition: id, Before: before, LogStart: start})
}

func (d *admin) deleteOutcome(target *history.Topic, code kafka.ErrorCode,
	call *client.Call) (check.Outcome, check.Event) {
	switch {
	case code == kafka.None:
		return check.OK, check.Event(call.Returned)
	case code == kafka.ErrPolicyViolation && target.Compacted && !target.Retention:
		return check.Failed, check.Event(call.Returned) // only compaction removes records there
	case code == kafka.ErrOffsetOutOfRange:
		// Legal: the end offset may have come from a broker that was then killed.
		return check.Failed, check.Event(call.Returned)
	case rpc.RejectsChange(code) && !d.Run.Tolerates(code):
		d.FailOnLoss("DeleteRecords for %s failed with %v", target.Name, code)
	}
	return check.Unknown, check.Never
}

// One admin operation in traitsEvery is specific to the run's traits.
const traitsEvery = 10

// traitStep occasionally performs a trait-specific operation and reports whether it did.
func (d *admin) traitStep(t *task.Task, op *chance.Stream) bool {
	draw := op.Fork("traits")
	if !draw.OneIn(traitsEvery) {
		return false
	}
	has := d.Run.Shape.Traits
	var jobs []func(*task.Task, *chance.Stream)
	for _, one := range []struct {
		has bool
		job func(*task.Task, *chance.Stream)
	}{{has.AutoCreatesTopics, d.autoCreateTopic}, {has.UnregistersBrokers, d.unregisterBroker},
		{has.CancelsReassignments, d.cancelReassignment}, {has.Balances, d.balance},
		{has.AltersBrokerConfigs, d.changeDefault}} {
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
