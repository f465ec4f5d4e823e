package clients

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// A dynamic broker setting can be set per broker or cluster-wide. The per-broker value takes
// precedence, then the cluster default, then the static configuration.

// defaults holds the dynamic values that the admin has set, both cluster-wide (settingKey.broker is
// empty) and for one broker.
type defaults struct {
	values map[settingKey]string
	// inDoubt is set once a response is lost: the change may still take effect.
	inDoubt bool
}

type settingKey struct{ broker, name string }

// changeDefault sets or deletes a dynamic setting, either for one broker or cluster-wide, and
// checks the effective value.
func (a *admin) changeDefault(t *task.Task, op *chance.Stream) {
	if a.defaults.inDoubt {
		return
	}
	brokerID := fmt.Sprint(a.Run.Cluster.Brokers[0].ID)
	at := settingKey{[]string{"", brokerID}[op.Below(2)],
		[]string{config.CompressionGzipLevel, config.CompressionZstdLevel,
			"replica.alter.log.dirs.io.max.bytes.per.second"}[op.Below(3)]}
	value := new(fmt.Sprint(1 + op.Below(9)))
	if op.OneIn(3) {
		value = nil
	}
	request := harness.AlterConfig(harness.DrawVersion(op, 0, 1), kmsg.ConfigResourceTypeBroker,
		at.broker, at.name, value)
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok || reply.Resources[0].ErrorCode != 0 {
		a.defaults.inDoubt = true
		if ok && harness.RejectsChange(kafka.ErrorCode(reply.Resources[0].ErrorCode)) {
			a.Fail("altering %s of broker %q failed: %+v", at.name, at.broker, reply.Resources[0])
		}
		return
	}
	if a.defaults.values == nil {
		a.defaults.values = map[settingKey]string{}
	}
	delete(a.defaults.values, at)
	if value != nil {
		a.defaults.values[at] = *value
	}
	a.checkDefaults(t, at.name, brokerID)
}

// checkDefaults checks the per-broker and the cluster-wide value.
func (a *admin) checkDefaults(t *task.Task, name, brokerID string) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.SetVersion(4)
	for _, broker := range []string{brokerID, ""} {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeBroker, broker
		resource.ConfigNames = []string{name}
		request.Resources = append(request.Resources, resource)
	}
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok {
		return
	}
	all, hasClusterValue := a.defaults.values[settingKey{"", name}]
	one, hasBrokerValue := a.defaults.values[settingKey{brokerID, name}]
	if !hasBrokerValue {
		one = all
	}
	described := func(i int) (value string, dynamic bool) {
		for _, c := range reply.Resources[i].Configs {
			dynamic = c.Source == kmsg.ConfigSourceDynamicBrokerConfig ||
				c.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig
			if dynamic && c.Value != nil {
				value = *c.Value
			}
		}
		return value, dynamic
	}
	if value, dynamic := described(0); value != one || dynamic != (hasBrokerValue || hasClusterValue) {
		a.Fail("%s of broker %s is %q, and was set to %q", name, brokerID, value, one)
	}
	if value, dynamic := described(1); value != all || dynamic != hasClusterValue {
		a.Fail("%s of all brokers is %q, and was set to %q", name, value, all)
	}
}
