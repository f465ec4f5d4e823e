package admin

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/reserved"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// operator is the admin's state for the requests of operator tools.
type operator struct {
	// highWatermark is the highest one reported for the metadata log.
	highWatermark int64
	// votersInLog is set once the quorum is known to be dynamic.
	votersInLog bool
	// broker is the broker that receives unknown settings.
	broker kafka.BrokerID
	// kept numbers the last unknown setting given to the broker, and keptIs is its state.
	kept   int
	keptIs configState
}

// configState is a client's knowledge of a setting that it has changed.
type configState int8

const (
	isNotSet configState = iota
	isSet
	// isInDoubt means that the response was lost. The change may still take effect.
	isInDoubt
)

// operate sends one of the requests that operator tools use.
func (d *admin) operate(t *task.Task, op *chance.Stream) {
	several := d.Run.Shape.Nodes > 1
	switch what := op.Below(4); {
	// all nodes must be voters; see scenarios/controller_port.go
	case what == 0 && d.Run.Shape.Traits.MovesController:
	case what == 0 && several:
		d.changeVoters(t, op)
	case what == 0:
		d.describeQuorum(t, op)
	case what == 1 && several:
		d.electLeader(t, op)
	case what == 1:
		d.queryUnsupported(t, op)
	case what == 2 && several && op.OneIn(3):
		d.rotateLeader(t, op)
	case what == 2:
		d.reassign(t, op)
	default:
		d.alterUnknownSetting(t, op)
	}
}

// describeQuorum checks that the metadata log only grows.
func (d *admin) describeQuorum(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.SetVersion(rpc.DrawVersion(op, 0, 2))
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	_, response := d.Call(t, request)
	reply, ok := response.(*kmsg.DescribeQuorumResponse)
	if !ok {
		return
	}
	if len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 {
		d.Fail("DescribeQuorum omits the metadata log")
		return
	}
	log := &reply.Topics[0].Partitions[0]
	if log.ErrorCode != 0 || len(log.CurrentVoters) != 1 ||
		log.CurrentVoters[0].ReplicaID != log.LeaderID ||
		log.CurrentVoters[0].LogEndOffset < log.HighWatermark {
		d.Fail("DescribeQuorum does not report a single-voter quorum: %+v", log)
		return
	}
	if log.HighWatermark < d.operator.highWatermark {
		d.FailOnLoss("the metadata log ends at %d, and was committed up to %d",
			log.HighWatermark, d.operator.highWatermark)
	}
	d.operator.highWatermark = max(d.operator.highWatermark, log.HighWatermark)
}

// queryUnsupported queries a feature that the broker lacks, and expects the matching error code and
// an empty list.
func (d *admin) queryUnsupported(t *task.Task, op *chance.Stream) {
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
	if d.Run.Shape.Traits.Secured {
		questions[0].want = kafka.None // there are ACLs, and this filter matches none
	}
	q := questions[op.Below(uint64(len(questions)))]
	q.request.SetVersion(min(1, q.request.MaxVersion()))
	_, response := d.Call(t, q.request)
	if response == nil {
		return
	}
	if quotas, is := response.(*kmsg.DescribeClientQuotasResponse); is {
		quotas.Entries = slices.DeleteFunc(quotas.Entries,
			func(e kmsg.DescribeClientQuotasResponseEntry) bool {
				return reserved.IsQuotaClientID(e.Entity[0].Name)
			})
	}
	if users, is := response.(*kmsg.DescribeUserSCRAMCredentialsResponse); is {
		users.Results = slices.DeleteFunc(users.Results,
			func(r kmsg.DescribeUserSCRAMCredentialsResponseResult) bool {
				return reserved.IsGeneratedUser(r.User)
			})
	}
	if moves, is := response.(*kmsg.ListPartitionReassignmentsResponse); is {
		moves.Topics = slices.DeleteFunc(moves.Topics, // Apache Kafka left this one unfinished
			func(m kmsg.ListPartitionReassignmentsResponseTopic) bool {
				return m.Topic == reserved.LostBrokersTopic
			})
	}
	name, value := kmsg.NameForKey(q.request.Key()), reflect.ValueOf(response).Elem()
	if code := kafka.ErrorCode(value.FieldByName("ErrorCode").Int()); code != q.want {
		d.Fail("%s returned %v, want %v", name, code, q.want)
	}
	for i := range value.NumField() {
		if field := value.Field(i); field.Kind() == reflect.Slice && field.Len() > 0 {
			d.Fail("%s lists %d entries, want none", name, field.Len())
		}
	}
}

// alterUnknownSetting sets or deletes an unknown broker setting, and checks that it is stored and
// its value hidden. It skips a setting whose state is in doubt.
func (d *admin) alterUnknownSetting(t *task.Task, op *chance.Stream) {
	o := &d.operator
	if o.broker == kafka.NoBroker {
		if some := d.Client.Any(t); some != nil {
			o.broker = some.Broker()
		}
	}
	if o.broker == kafka.NoBroker {
		return // it has not registered yet
	}
	broker := d.Client.Broker(t, o.broker)
	if broker == nil {
		return
	}
	if o.keptIs == isInDoubt {
		o.kept, o.keptIs = o.kept+1, isNotSet
	}
	name := fmt.Sprintf("%s.plugin.setting-%d", d.Name, o.kept)
	if op.OneIn(2) {
		d.checkUnknownSetting(t, broker, name)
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
	request.SetVersion(rpc.DrawVersion(op, 0, 1))
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType = kmsg.ConfigResourceTypeBroker
	resource.ResourceName = fmt.Sprint(d.operator.broker)
	resource.Configs = append(resource.Configs, change)
	request.Resources = append(request.Resources, resource)
	o.keptIs = isInDoubt
	_, response := broker.Call(t, request)
	reply, ok := response.(*kmsg.IncrementalAlterConfigsResponse)
	if !ok {
		return
	}
	switch code := kafka.ErrorCode(reply.Resources[0].ErrorCode); {
	case code == kafka.None:
		o.keptIs = next
	case rpc.RejectsChange(code) && !d.mayBeUnregistered(code):
		d.Fail("altering broker setting %s failed with %v", name, code)
	}
}

func (d *admin) checkUnknownSetting(t *task.Task, broker *client.Conn, name string) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.SetVersion(4)
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType = kmsg.ConfigResourceTypeBroker
	resource.ResourceName = fmt.Sprint(d.operator.broker)
	resource.ConfigNames = []string{name}
	request.Resources = append(request.Resources, resource)
	_, response := broker.Call(t, request)
	reply, ok := response.(*kmsg.DescribeConfigsResponse)
	if !ok {
		return
	}
	shown := reply.Resources[0].Configs
	if (len(shown) == 1) != (d.operator.keptIs == isSet) {
		d.FailOnLoss("%s is shown %d times, and was set: %v", name, len(shown),
			d.operator.keptIs == isSet)
	}
	if len(shown) > 0 && (shown[0].Value != nil || !shown[0].IsSensitive) {
		d.Fail("DescribeConfigs exposes the value of %s", name)
	}
}
