package timeliness

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
)

// dynamicSetting is a dynamic setting of topics, and a value of it that is not the default.
type dynamicSetting struct {
	topicName, brokerName, value string
}

// settingProbe detects from the brokers' behaviour whether a setting is in effect.
type settingProbe struct {
	dynamicSetting
	inEffect func() bool
}

func (k *checker) settingProbes(t *task.Task) []settingProbe {
	small := func() batch.Batch { return k.record(nil, []byte("value")) }
	rejects := func(b batch.Batch, code kafka.ErrorCode) bool {
		return k.produce(t, b).ErrorCode == int16(code)
	}
	rejectsTimestamp := func(by kafka.Timestamp) func() bool {
		return func() bool {
			b := batch.NewBuilder()
			b.Append(k.World.Clock.Wall()+by, nil, nil)
			return rejects(b.Build(), kafka.ErrInvalidTimestamp)
		}
	}
	logSetting := func(name, value string) dynamicSetting {
		return dynamicSetting{name, "log." + name, value}
	}
	return []settingProbe{
		{dynamicSetting{"max.message.bytes", "message.max.bytes", "5000"}, func() bool {
			return rejects(k.record(nil, make([]byte, 5000)), kafka.ErrMessageTooLarge)
		}},
		{logSetting("message.timestamp.type", config.LogAppendTime), func() bool {
			return k.produce(t, small()).LogAppendTime >= 0
		}},
		{logSetting("message.timestamp.before.max.ms", "10000"), rejectsTimestamp(-20_000)},
		{logSetting("message.timestamp.after.max.ms", "10000"), rejectsTimestamp(20_000)},
		{logSetting(config.CleanupPolicy, config.CleanupCompact), func() bool {
			return rejects(small(), kafka.ErrInvalidRecord) // it has no key
		}},
		{dynamicSetting{config.CompressionType, config.CompressionType, "snappy"}, func() bool {
			value := []byte(fmt.Sprintf("%0500d", t.Now()))
			k.write(t, k.record(nil, value))
			return !k.stores(k.leaderNode(), value)
		}},
		{dynamicSetting{config.SegmentMs, "log.roll.ms", "20"}, func() bool {
			k.write(t, small())
			t.Sleep(30 * time.Millisecond)
			segment := fmt.Sprintf("%s-0/%020d.log", k.Topic.Name, k.write(t, small()))
			return k.onAllReplicas(func(n *harness.Node) bool {
				_, rolled := n.Disk().Contents(segment)
				return rolled
			})()
		}},
	}
}

// checkSetting changes a setting and deletes it again. Both must take effect without a restart, and
// stay in effect after one.
func (k *checker) checkSetting(t *task.Task) {
	probes := k.settingProbes(t)
	probe := probes[k.draw.Below(uint64(len(probes)))]
	expect := func(want bool, state string) {
		what := fmt.Sprintf("%s=%s %s", probe.topicName, probe.value, state)
		k.within(t, "T-SettingApplies", harness.LatencyMax, what,
			func() bool { return probe.inEffect() == want })
	}
	expect(false, "has no effect before it is set")
	scope, undo := k.apply(t, probe.dynamicSetting)
	expect(true, "takes effect when set for "+scope)
	k.mayRestart(t, k.leaderNode())
	expect(true, "stays in effect when set for "+scope)
	undo()
	expect(false, "loses its effect when deleted for "+scope)
}

// apply sets a setting in a random scope. It returns the scope and a function that deletes it.
func (k *checker) apply(t *task.Task, s dynamicSetting) (scope string, undo func()) {
	var brokers []string
	switch k.draw.Below(3) {
	case 0:
		k.alterTopic(t, s.topicName, &s.value)
		return "the topic", func() { k.alterTopic(t, s.topicName, nil) }
	case 1:
		scope, brokers = "the cluster", []string{""}
	default:
		scope = "each broker"
		for _, n := range k.replicas {
			brokers = append(brokers, fmt.Sprint(n.ID))
		}
	}
	alter := func(value *string) {
		for i, name := range brokers {
			k.alter(t, k.replicas[i], kmsg.ConfigResourceTypeBroker, name, s.brokerName, value)
		}
	}
	k.alterTopic(t, s.topicName, nil) // the topic's own value would win
	alter(&s.value)
	return scope, func() { alter(nil) }
}

func (k *checker) alterTopic(t *task.Task, name string, value *string) {
	through := k.replicas[k.draw.Below(uint64(len(k.replicas)))]
	k.alter(t, through, kmsg.ConfigResourceTypeTopic, k.Topic.Name, name, value)
}

// alter sets a setting of a resource, or deletes it if the value is nil.
func (k *checker) alter(t *task.Task, through *harness.Node, kind kmsg.ConfigResourceType,
	resource, name string, value *string) {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: value}
	if value == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kind,
		ResourceName: resource, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}}}
	k.within(t, "T-SettingApplies", harness.LatencyMax, "a change of "+name+" succeeds", func() bool {
		_, response := rpc.Call(t, k.Client.Broker(t, through.ID), request)
		reply, ok := response.(*kmsg.IncrementalAlterConfigsResponse)
		return ok && reply.Resources[0].ErrorCode == 0
	})
}
