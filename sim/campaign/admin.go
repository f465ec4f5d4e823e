package campaign

import (
	"fmt"
	"strings"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// endingTopicsMax is how many topics that are made and deleted there may be
	// at a time.
	endingTopicsMax = 4
	// partitionsMax is how many partitions a topic grows to.
	partitionsMax = 8
	// adminTimeoutMillis is how long the broker itself may take to answer.
	adminTimeoutMillis = 1000
	// longNamesOneIn is how many runs of one node there are for each with the longest names.
	longNamesOneIn = 4
)

// admin is the one client that changes metadata. Since it does one thing after
// another, the ledger follows from its answers.
type admin struct {
	*actor
	names int
	// used is how many topics were to be made by their first use.
	used     int
	operator operator
	defaults defaults
}

func newAdmin(a *actor) role {
	return &admin{actor: a, operator: operator{broker: kafka.NoBroker}}
}

func (d *admin) finish(*task.Task) {}

// setup makes the first topics; it goes on until they are there.
func (d *admin) setup(t *task.Task) {
	for _, shape := range d.run.shape.topics {
		var made *topic
		for made == nil || made.id.IsZero() {
			if made == nil {
				made = d.run.ledger.ask(shape.name, shape.partitions, check.Event(d.run.record.stamp()))
				made.retention, made.compacted = shape.retention, shape.compacted
				for _, entry := range shape.settings {
					s := made.setting(entry.Name)
					s.value, s.since = entry.Value, check.Never
				}
			}
			d.count++
			op := chance.New(uint64(d.count), "setup")
			d.create(t, &op, made)
			if made.id.IsZero() {
				d.describeTopics(t, &op)
			}
		}
	}
	d.run.made, d.run.ready = true, d.run.shape.takeover == 0
}

// step does one thing.
func (d *admin) step(t *task.Task, op *chance.Stream) {
	if watch := d.run.calmWatch; watch != nil && watch.adminRests {
		d.deleteRecords(t, op)
		d.describeTopics(t, op)
		return
	}
	if d.stepOfTraits(t, op) {
		return
	}
	switch kind := op.Below(32); {
	case kind < 3:
		d.createTopic(t, op)
	case kind < 5:
		if doomed := d.ending(op); doomed != nil && d.run.shape.traits.keepsTopics {
			d.deleteInVain(t, op, doomed)
		} else if doomed != nil {
			d.deleteTopic(t, doomed)
			d.makeAgain(t, op, doomed)
		}
	case kind < 7:
		d.createPartitions(t, op)
	case kind < 11:
		d.alterConfigs(t, op)
	case kind < 15:
		d.deleteRecords(t, op)
	case kind < 20:
		d.describeTopics(t, op)
	case kind < 24:
		d.describeConfigs(t, op)
	case kind < 28:
		d.ask(t, op)
	default:
		d.operate(t, op)
	}
}

// createTopic makes a topic that will end, maybe under a name that was used
// before.
func (d *admin) createTopic(t *task.Task, op *chance.Stream) {
	if d.endingTopics() >= endingTopicsMax {
		return
	}
	name := d.endingName(int(op.Below(uint64(d.names) + 1)))
	if old := d.run.ledger.named(name); old != nil && old.ended == check.Never {
		d.names++
		name = d.endingName(d.names)
	}
	d.createEnding(t, op, name)
}

// endingName is the name of a topic that will end. In some runs it is as long as may be, which
// leaves no room for what a node adds to the name of a directory. That takes no cluster.
func (d *admin) endingName(number int) string {
	name := fmt.Sprintf("brief-%d", number)
	draw := chance.New(d.run.shape.seed, "topic names")
	if d.run.shape.nodes > 1 || !draw.OneIn(longNamesOneIn) {
		return name
	}
	return strings.Repeat("o", kafka.TopicNameMax-len(name)) + name
}

// endingTopics counts those that may be there and will be deleted.
func (d *admin) endingTopics() (living int) {
	for _, other := range d.run.ledger.topics {
		if other.mayEnd && !other.used && other.ended == check.Never && !other.refused {
			living++
		}
	}
	return living
}

// createEnding makes a topic that will end under a name that is free.
func (d *admin) createEnding(t *task.Task, op *chance.Stream, name string) *topic {
	made := d.run.ledger.ask(name, 1+int32(op.Below(3)), check.Event(d.run.record.stamp()))
	made.mayEnd = true
	for _, entry := range drawSegments(op) {
		made.setting(entry.Name).value = entry.Value
		made.setting(entry.Name).since = check.Never
	}
	d.create(t, op, made)
	return made
}

// create asks for a topic and enters the answer.
func (d *admin) create(t *task.Task, op *chance.Stream, made *topic) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.SetVersion(7)
	request.TimeoutMillis = adminTimeoutMillis
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.NumPartitions, one.ReplicationFactor = made.name, made.partitions,
		int16(d.run.shape.nodes)
	for _, s := range made.settings {
		config := kmsg.NewCreateTopicsRequestTopicConfig()
		config.Name, config.Value = s.name, kmsg.StringPtr(s.value)
		one.Configs = append(one.Configs, config)
	}
	request.Topics = append(request.Topics, one)
	call, response := d.call(t, request)
	answer, ok := response.(*kmsg.CreateTopicsResponse)
	if !ok || len(answer.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(answer.Topics[0].ErrorCode); {
	case code == kafka.None:
		d.created(made, answer.Topics[0].TopicID, check.Event(call.Returned))
	case code == kafka.ErrTopicAlreadyExists && !made.mayEnd:
		// An earlier attempt, of the setup, had its effect.
	case refusesChange(code) && !d.run.mayPass(code):
		d.complainOfLoss("topic %s is refused with %v", made.name, code)
	}
}

func (d *admin) created(made *topic, id kafka.TopicID, now check.Event) {
	if wrong := d.run.ledger.exists(made, id, now); wrong != "" {
		d.complainOfLoss("%s", wrong)
	}
	for _, s := range made.settings {
		s.since = min(s.since, now)
	}
	made.partitionsSince, made.settled = now, now
}

// ending draws a topic that may be deleted, or nil.
func (d *admin) ending(op *chance.Stream) *topic {
	var list []*topic
	for _, other := range d.run.ledger.topics {
		if other.mayEnd && !other.used && other.ended == check.Never && !other.id.IsZero() {
			list = append(list, other)
		}
	}
	if len(list) == 0 {
		return nil
	}
	return list[op.Below(uint64(len(list)))]
}

// makeAgain makes a topic of the same name at once, and deletes that too, some times: so scripts
// empty a topic. A node that hears of it late has to keep them apart.
func (d *admin) makeAgain(t *task.Task, op *chance.Stream, doomed *topic) {
	if d.run.shape.nodes < 2 || !op.OneIn(2) {
		return
	}
	for range 1 + op.Below(4) {
		if doomed.ended == check.Never {
			return
		}
		doomed = d.createEnding(t, op, doomed.name)
		if doomed.id.IsZero() {
			return
		}
		d.deleteTopic(t, doomed)
	}
}

// deleteTopic deletes a topic, by its id.
func (d *admin) deleteTopic(t *task.Task, doomed *topic) {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.SetVersion(6)
	request.TimeoutMillis = adminTimeoutMillis
	one := kmsg.NewDeleteTopicsRequestTopic()
	one.TopicID = doomed.id
	request.Topics = append(request.Topics, one)
	doubted := doomed.ending != check.Never
	doomed.ending = min(doomed.ending, check.Event(d.run.record.stamp()))
	call, response := d.call(t, request)
	answer, ok := response.(*kmsg.DeleteTopicsResponse)
	if !ok || len(answer.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(answer.Topics[0].ErrorCode); {
	case code == kafka.None, code == kafka.ErrUnknownTopicID && doubted:
		doomed.ended = check.Event(call.Returned)
	case refusesChange(code) && !d.run.mayPass(code):
		d.complainOfLoss("the deletion of topic %s is refused with %v", doomed.name, code)
	}
}

// createPartitions gives a topic more partitions.
func (d *admin) createPartitions(t *task.Task, op *chance.Stream) {
	target, _ := d.drawTarget(op)
	if target == nil || target.partitionsMax >= partitionsMax || target.mayEnd {
		return
	}
	wanted := target.partitionsMax + 1
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.SetVersion(between(op, 0, 3))
	request.TimeoutMillis = adminTimeoutMillis
	one := kmsg.NewCreatePartitionsRequestTopic()
	one.Topic, one.Count = target.name, wanted
	request.Topics = append(request.Topics, one)
	target.partitionsMax = wanted
	call, response := d.call(t, request)
	answer, ok := response.(*kmsg.CreatePartitionsResponse)
	if !ok || len(answer.Topics) != 1 {
		return
	}
	switch code := kafka.ErrorCode(answer.Topics[0].ErrorCode); {
	case code == kafka.None:
		target.partitions, target.partitionsSince = wanted, check.Event(call.Returned)
	case refusesChange(code) && !d.run.mayPass(code):
		d.complainOfLoss("%d partitions of %s are refused with %v", wanted, target.name, code)
	}
}

// deleteRecords moves the start of a partition.
func (d *admin) deleteRecords(t *task.Task, op *chance.Stream) {
	target, partition := d.drawTarget(op)
	if target == nil || target.mayEnd {
		return
	}
	before := kafka.NoOffset
	if !op.OneIn(4) {
		k := &cursor{topic: target, partition: partition}
		end := d.listOne(t, k, kafka.LatestTimestamp, 1)
		if end == nil {
			return
		}
		before = kafka.Offset(op.Below(uint64(end.Offset) + 1))
	}
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.SetVersion(between(op, 0, 2))
	request.TimeoutMillis = adminTimeoutMillis
	group := kmsg.NewDeleteRecordsRequestTopic()
	group.Topic = target.name
	one := kmsg.NewDeleteRecordsRequestTopicPartition()
	one.Partition, one.Offset = partition, int64(before)
	group.Partitions = append(group.Partitions, one)
	request.Topics = append(request.Topics, group)
	called := d.run.record.stamp()
	id := target.partition(partition)
	conn := d.client.Leader(t, id)
	epoch := d.run.leaderEpoch(id)
	call, response := callOver(t, conn, request)
	o := d.run.record.operation(d.process, called)
	h := d.run.record.of(target)
	answer, ok := response.(*kmsg.DeleteRecordsResponse)
	start := kafka.NoOffset
	if ok && len(answer.Topics) == 1 && len(answer.Topics[0].Partitions) == 1 {
		part := &answer.Topics[0].Partitions[0]
		start = kafka.Offset(part.LowWatermark)
		o.Outcome, o.Return = d.deleteOutcome(target, kafka.ErrorCode(part.ErrorCode), call)
		if o.Outcome == check.OK && !d.run.hasLedSince(conn.Broker(), id, epoch) {
			// It may have been replaced before it answered, and then tells the start that it knows.
			o.Outcome, o.Return = check.Unknown, check.Never
		}
	}
	h.Deletes = append(h.Deletes, check.DeleteRecords{Operation: o,
		Partition: id, Before: before, LogStart: start})
}

func (d *admin) deleteOutcome(target *topic, code kafka.ErrorCode,
	call *client.Call) (check.Outcome, check.Event) {
	switch {
	case code == kafka.None:
		return check.OK, check.Event(call.Returned)
	case code == kafka.ErrPolicyViolation && target.compacted && !target.retention:
		return check.Failed, check.Event(call.Returned) // only compaction removes something there
	case code == kafka.ErrOffsetOutOfRange:
		// Legal: the end may have been told by nobody but a broker that was killed.
		return check.Failed, check.Event(call.Returned)
	case refusesChange(code) && !d.run.mayPass(code):
		d.complainOfLoss("DeleteRecords of %s is refused with %v", target.name, code)
	}
	return check.Unknown, check.Never
}
