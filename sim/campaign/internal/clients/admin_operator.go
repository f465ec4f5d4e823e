package clients

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// operator is the admin's state for the requests of operator tools.
type operator struct {
	// highWatermark is the highest high watermark reported for the metadata log.
	highWatermark int64
	// votersInLog is set once the quorum is known to be dynamic.
	votersInLog bool
	// broker is the broker on which alterUnknownSetting changes settings.
	broker kafka.BrokerID
	// alterUnknownSetting makes up setting names that end in a number. setting is the current number,
	// and settingState says whether that setting is set.
	setting      int
	settingState configState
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
func (a *admin) operate(t *task.Task, op *chance.Stream) {
	several := a.Run.Shape.Nodes > 1
	switch kind := op.Below(4); {
	case a.Run.Shape.Workload == shape.Healing: // its own operator must know all reassignments
		a.electLeader(t, op)
	// Leave the voter set unchanged in runs that move a controller to another port; see
	// scenarios/controller_port.go.
	case kind == 0 && a.Run.Shape.Traits.MovesController:
	case kind == 0 && a.Run.Shape.Workload == shape.LostWrites: // the intact voters stay a majority
	case kind == 0 && several:
		a.changeVoters(t, op)
	case kind == 0:
		a.describeQuorum(t, op)
	case kind == 1 && several:
		a.electLeader(t, op)
	case kind == 1:
		a.queryUnsupported(t, op)
	case kind == 2 && several && op.OneIn(3):
		a.rotateLeader(t, op)
	case kind == 2:
		a.reassign(t, op)
	default:
		a.alterUnknownSetting(t, op)
	}
}

// describeQuorum checks that the metadata log only grows.
func (a *admin) describeQuorum(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.SetVersion(harness.DrawVersion(op, 0, 2))
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok {
		return
	}
	if len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 {
		a.Fail("DescribeQuorum omits the metadata log")
		return
	}
	log := &reply.Topics[0].Partitions[0]
	if log.ErrorCode != 0 || len(log.CurrentVoters) != 1 ||
		log.CurrentVoters[0].ReplicaID != log.LeaderID ||
		log.CurrentVoters[0].LogEndOffset < log.HighWatermark {
		a.Fail("DescribeQuorum does not report a single-voter quorum: %+v", log)
		return
	}
	if log.HighWatermark < a.operator.highWatermark {
		a.FailOnLoss("the metadata log ends at %d, and was committed up to %d",
			log.HighWatermark, a.operator.highWatermark)
	}
	a.operator.highWatermark = max(a.operator.highWatermark, log.HighWatermark)
}

// queryUnsupported queries a feature that is disabled or unused, and expects the matching error
// code and an empty list.
func (a *admin) queryUnsupported(t *task.Task, op *chance.Stream) {
	queries := []struct {
		request kmsg.Request
		want    kafka.ErrorCode
	}{
		{kmsg.NewPtrDescribeACLsRequest(), kafka.ErrSecurityDisabled},
		{kmsg.NewPtrDescribeClientQuotasRequest(), kafka.None},
		{kmsg.NewPtrDescribeUserSCRAMCredentialsRequest(), kafka.None},
		{kmsg.NewPtrDescribeDelegationTokenRequest(), kafka.ErrDelegationTokenRequestNotAllowed},
		{kmsg.NewPtrListPartitionReassignmentsRequest(), kafka.None},
		{kmsg.NewPtrUnregisterBrokerRequest(), kafka.ErrBrokerIDNotRegistered}, // broker 0 does not exist
	}
	if a.Run.Shape.Traits.Secured {
		queries[0].want = kafka.None // there are ACLs, and this filter matches none
	}
	q := queries[op.Below(uint64(len(queries)))]
	q.request.SetVersion(min(1, q.request.MaxVersion()))
	_, response := a.Call(t, q.request)
	if response == nil {
		return
	}
	if quotas, is := response.(*kmsg.DescribeClientQuotasResponse); is {
		quotas.Entries = slices.DeleteFunc(quotas.Entries,
			func(e kmsg.DescribeClientQuotasResponseEntry) bool {
				return shape.IsQuotaClientID(e.Entity[0].Name)
			})
	}
	if users, is := response.(*kmsg.DescribeUserSCRAMCredentialsResponse); is {
		users.Results = slices.DeleteFunc(users.Results,
			func(r kmsg.DescribeUserSCRAMCredentialsResponseResult) bool {
				return shape.IsGeneratedUser(r.User)
			})
	}
	if moves, is := response.(*kmsg.ListPartitionReassignmentsResponse); is {
		moves.Topics = slices.DeleteFunc(moves.Topics, // ignore a reassignment inherited from Kafka
			func(m kmsg.ListPartitionReassignmentsResponseTopic) bool {
				return m.Topic == shape.LostBrokersTopic
			})
	}
	name, value := kmsg.NameForKey(q.request.Key()), reflect.ValueOf(response).Elem()
	if code := kafka.ErrorCode(value.FieldByName("ErrorCode").Int()); code != q.want {
		a.Fail("%s returned %v, want %v", name, code, q.want)
	}
	for i := range value.NumField() {
		if field := value.Field(i); field.Kind() == reflect.Slice && field.Len() > 0 {
			a.Fail("%s lists %d entries, want none", name, field.Len())
		}
	}
}

// alterUnknownSetting sets or deletes a broker setting with a made-up name, and checks that the
// broker stores it and hides its value. After a lost response it moves on to a new name.
func (a *admin) alterUnknownSetting(t *task.Task, op *chance.Stream) {
	o := &a.operator
	if o.broker == kafka.NoBroker {
		if some := a.Client.Any(t); some != nil {
			o.broker = some.Broker()
		}
	}
	if o.broker == kafka.NoBroker {
		return // no broker has registered yet
	}
	broker := a.Client.Broker(t, o.broker)
	if broker == nil {
		return
	}
	if o.settingState == isInDoubt {
		o.setting, o.settingState = o.setting+1, isNotSet
	}
	name := fmt.Sprintf("%s.plugin.setting-%d", a.Name, o.setting)
	if op.OneIn(2) {
		a.checkUnknownSetting(t, broker, name)
		return
	}
	var value *string
	next := isNotSet
	if o.settingState == isNotSet {
		value = new("secret")
		next = isSet
	}
	request := harness.AlterConfig(harness.DrawVersion(op, 0, 1), kmsg.ConfigResourceTypeBroker,
		fmt.Sprint(o.broker), name, value)
	o.settingState = isInDoubt
	reply, ok := harness.Request(t, broker, request)
	if !ok {
		return
	}
	switch code := kafka.ErrorCode(reply.Resources[0].ErrorCode); {
	case code == kafka.None:
		o.settingState = next
	case harness.RejectsChange(code) && !a.mayBeUnregistered(code):
		a.Fail("altering broker setting %s failed with %v", name, code)
	}
}

func (a *admin) checkUnknownSetting(t *task.Task, broker *client.Conn, name string) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.SetVersion(4)
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType = kmsg.ConfigResourceTypeBroker
	resource.ResourceName = fmt.Sprint(a.operator.broker)
	resource.ConfigNames = []string{name}
	request.Resources = append(request.Resources, resource)
	reply, ok := harness.Request(t, broker, request)
	if !ok {
		return
	}
	configs := reply.Resources[0].Configs
	if (len(configs) == 1) != (a.operator.settingState == isSet) {
		a.FailOnLoss("%s is shown %d times, and was set: %v", name, len(configs),
			a.operator.settingState == isSet)
	}
	if len(configs) > 0 && (configs[0].Value != nil || !configs[0].IsSensitive) {
		a.Fail("DescribeConfigs exposes the value of %s", name)
	}
}
