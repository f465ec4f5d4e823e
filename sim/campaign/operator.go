package campaign

import (
	"fmt"
	"reflect"
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// operator is what the admin remembers of what an operator's tools asked.
type operator struct {
	// highWatermark is the greatest that the metadata log was said to have.
	highWatermark int64
	// votersInLog is set once the log was said to say who votes.
	votersInLog bool
	// broker is whom the settings are given to that it has no name for.
	broker kafka.BrokerID
	// kept is the number of the last setting that the broker was given and has no name for.
	// keptIs says what is known of it.
	kept   int
	keptIs knowledge
}

// knowledge is what a client can know of a setting after it has changed it.
type knowledge int8

const (
	isNotSet knowledge = iota
	isSet
	// isInDoubt: there was no answer. The change may still come about.
	isInDoubt
)

// operate does one of the things that tools for operators do.
func (d *admin) operate(t *task.Task, op *chance.Stream) {
	several := d.run.shape.nodes > 1
	switch what := op.Below(4); {
	case what == 0 && d.run.shape.traits.movesController: // it takes all votes; see moved.go
	case what == 0 && several:
		d.changeVoters(t, op)
	case what == 0:
		d.describeQuorum(t, op)
	case what == 1 && several:
		d.electLeader(t, op)
	case what == 1:
		d.askForWhatIsNot(t, op)
	case what == 2 && several && op.OneIn(3):
		d.bounce(t, op)
	case what == 2:
		d.reassign(t, op)
	default:
		d.keepSetting(t, op)
	}
}

// describeQuorum sees that the metadata log only grows.
func (d *admin) describeQuorum(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.SetVersion(between(op, 0, 2))
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	_, response := d.call(t, request)
	answer, ok := response.(*kmsg.DescribeQuorumResponse)
	if !ok {
		return
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
		d.complain("DescribeQuorum does not tell of the metadata log")
		return
	}
	log := &answer.Topics[0].Partitions[0]
	if log.ErrorCode != 0 || len(log.CurrentVoters) != 1 ||
		log.CurrentVoters[0].ReplicaID != log.LeaderID ||
		log.CurrentVoters[0].LogEndOffset < log.HighWatermark {
		d.complain("DescribeQuorum tells of no quorum of one: %+v", log)
		return
	}
	if log.HighWatermark < d.operator.highWatermark {
		d.complainOfLoss("the metadata log ends at %d, and was committed up to %d",
			log.HighWatermark, d.operator.highWatermark)
	}
	d.operator.highWatermark = max(d.operator.highWatermark, log.HighWatermark)
}

// askForWhatIsNot asks about something that this broker does not have. The answer says so and
// lists nothing.
func (d *admin) askForWhatIsNot(t *task.Task, op *chance.Stream) {
	questions := []struct {
		request kmsg.Request
		want    kafka.ErrorCode
	}{
		{kmsg.NewPtrDescribeACLsRequest(), kafka.ErrSecurityDisabled},
		{kmsg.NewPtrDescribeClientQuotasRequest(), kafka.None},
		{kmsg.NewPtrDescribeUserSCRAMCredentialsRequest(), kafka.None},
		{kmsg.NewPtrDescribeDelegationTokenRequest(), kafka.ErrDelegationTokenRequestNotAllowed},
		{kmsg.NewPtrListPartitionReassignmentsRequest(), kafka.None},
		{kmsg.NewPtrUnregisterBrokerRequest(), kafka.ErrBrokerIDNotRegistered}, // broker 0
	}
	if d.run.shape.traits.secured {
		questions[0].want = kafka.None // there are ACLs, and this filter matches none
	}
	q := questions[op.Below(uint64(len(questions)))]
	q.request.SetVersion(min(1, q.request.MaxVersion()))
	_, response := d.call(t, q.request)
	if response == nil {
		return
	}
	if quotas, is := response.(*kmsg.DescribeClientQuotasResponse); is {
		quotas.Entries = slices.DeleteFunc(quotas.Entries,
			func(e kmsg.DescribeClientQuotasResponseEntry) bool { return isGreedyID(e.Entity[0].Name) })
	}
	if users, is := response.(*kmsg.DescribeUserSCRAMCredentialsResponse); is {
		users.Results = slices.DeleteFunc(users.Results,
			func(r kmsg.DescribeUserSCRAMCredentialsResponseResult) bool { return isFreshUser(r.User) })
	}
	if moves, is := response.(*kmsg.ListPartitionReassignmentsResponse); is {
		moves.Topics = slices.DeleteFunc(moves.Topics, // Apache Kafka left this one unfinished
			func(m kmsg.ListPartitionReassignmentsResponseTopic) bool { return m.Topic == spreadTopic })
	}
	name, value := kmsg.NameForKey(q.request.Key()), reflect.ValueOf(response).Elem()
	if code := kafka.ErrorCode(value.FieldByName("ErrorCode").Int()); code != q.want {
		d.complain("%s is answered with %v, and not with %v", name, code, q.want)
	}
	for i := range value.NumField() {
		if field := value.Field(i); field.Kind() == reflect.Slice && field.Len() > 0 {
			d.complain("%s lists %d of what there is not", name, field.Len())
		}
	}
}

// reassign sends a partition where it is or, where there are several brokers, to any of them.
func (d *admin) reassign(t *task.Task, op *chance.Stream) {
	target, partition := d.drawTarget(op)
	if target == nil || target.mayEnd {
		return
	}
	if leader := d.client.Leader(t, target.partition(partition)); leader != nil {
		d.assign(t, op, leader, target, partition, d.drawReplicas(op, leader.Broker()))
	}
}

// assign asks a broker to have some replicas of a partition.
func (d *admin) assign(t *task.Task, op *chance.Stream, broker *client.Conn, target *topic,
	partition int32, replicas []int32) {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.SetVersion(between(op, 0, 1))
	request.TimeoutMillis = adminTimeoutMillis
	topic := kmsg.NewAlterPartitionAssignmentsRequestTopic()
	topic.Topic = target.name
	topic.Partitions = []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
		{Partition: partition, Replicas: replicas}}
	request.Topics = append(request.Topics, topic)
	id := target.partition(partition)
	before, known := d.run.ledger.assigned[id]
	d.run.ledger.assigned[id] = nil
	_, response := callOver(t, broker, request)
	answer, ok := response.(*kmsg.AlterPartitionAssignmentsResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(answer.Topics[0].Partitions[0].ErrorCode)
	certain := !known || before != nil
	switch {
	case code == kafka.None && certain:
		d.run.ledger.assigned[id] = replicas
	case refusesChange(code) && known:
		d.run.ledger.assigned[id] = before
	case refusesChange(code):
		delete(d.run.ledger.assigned, id)
	}
	if refusesChange(code) && !d.run.mayPass(code) && !d.run.isForgotten(code) {
		d.complainOfLoss("%s-%d cannot stay where it is: %v", target.name, partition, code)
	}
}

// drawReplicas draws who is to have a partition: the broker that leads it or, where there are
// several, any of them in any order.
func (d *admin) drawReplicas(op *chance.Stream, leader kafka.BrokerID) []int32 {
	nodes := d.run.shape.nodes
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

// keepSetting gives the broker a setting that it has no name for, or takes it back, and sees
// that it is kept. The value is nobody's business. A setting in doubt is left alone.
func (d *admin) keepSetting(t *task.Task, op *chance.Stream) {
	o := &d.operator
	if o.broker == kafka.NoBroker {
		if some := d.client.Any(t); some != nil {
			o.broker = some.Broker()
		}
	}
	if o.broker == kafka.NoBroker {
		return // it has not registered yet
	}
	broker := d.client.Broker(t, o.broker)
	if broker == nil {
		return
	}
	if o.keptIs == isInDoubt {
		o.kept, o.keptIs = o.kept+1, isNotSet
	}
	name := fmt.Sprintf("%s.plugin.setting-%d", d.name, o.kept)
	if op.OneIn(2) {
		d.checkKept(t, broker, name)
		return
	}
	change := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	change.Name, change.Op = name, kmsg.IncrementalAlterConfigOpDelete
	next := isNotSet
	if o.keptIs == isNotSet {
		change.Op, change.Value = kmsg.IncrementalAlterConfigOpSet, kmsg.StringPtr("secret")
		next = isSet
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.SetVersion(between(op, 0, 1))
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType = kmsg.ConfigResourceTypeBroker
	resource.ResourceName = fmt.Sprint(d.operator.broker)
	resource.Configs = append(resource.Configs, change)
	request.Resources = append(request.Resources, resource)
	o.keptIs = isInDoubt
	_, response := broker.Call(t, request)
	answer, ok := response.(*kmsg.IncrementalAlterConfigsResponse)
	if !ok {
		return
	}
	switch code := kafka.ErrorCode(answer.Resources[0].ErrorCode); {
	case code == kafka.None:
		o.keptIs = next
	case refusesChange(code) && !d.run.isForgotten(code):
		d.complain("a broker's setting %s is refused with %v", name, code)
	}
}

func (d *admin) checkKept(t *task.Task, broker *client.Conn, name string) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.SetVersion(4)
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType = kmsg.ConfigResourceTypeBroker
	resource.ResourceName = fmt.Sprint(d.operator.broker)
	resource.ConfigNames = []string{name}
	request.Resources = append(request.Resources, resource)
	_, response := broker.Call(t, request)
	answer, ok := response.(*kmsg.DescribeConfigsResponse)
	if !ok {
		return
	}
	shown := answer.Resources[0].Configs
	if (len(shown) == 1) != (d.operator.keptIs == isSet) {
		d.complainOfLoss("%s is shown %d times, and was set: %v", name, len(shown),
			d.operator.keptIs == isSet)
	}
	if len(shown) > 0 && (shown[0].Value != nil || !shown[0].IsSensitive) {
		d.complain("the value of %s is told", name)
	}
}
