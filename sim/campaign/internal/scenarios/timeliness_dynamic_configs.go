package scenarios

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
)

// dynamicSetting holds the name of a dynamic topic setting, the name of the broker setting that
// provides its default, and a non-default value.
type dynamicSetting struct {
	topicName, brokerName, value string
}

// settingProbe detects from the brokers' behaviour whether a setting is in effect.
type settingProbe struct {
	dynamicSetting
	inEffect func() bool
}

func (c *checker) settingProbes(t *task.Task) []settingProbe {
	small := func() batch.Batch { return c.record(nil, []byte("value")) }
	rejects := func(b batch.Batch, code kafka.ErrorCode) bool {
		return c.produce(t, b).ErrorCode == int16(code)
	}
	rejectsTimestamp := func(by kafka.Timestamp) func() bool {
		return func() bool {
			b := batch.NewBuilder()
			b.Append(c.World.Clock.Wall()+by, nil, nil)
			return rejects(b.Build(), kafka.ErrInvalidTimestamp)
		}
	}
	logSetting := func(name, value string) dynamicSetting {
		return dynamicSetting{name, "log." + name, value}
	}
	return []settingProbe{
		{dynamicSetting{"max.message.bytes", "message.max.bytes", "5000"}, func() bool {
			return rejects(c.record(nil, make([]byte, 5000)), kafka.ErrMessageTooLarge)
		}},
		{logSetting("message.timestamp.type", config.LogAppendTime), func() bool {
			return c.produce(t, small()).LogAppendTime >= 0
		}},
		{logSetting("message.timestamp.before.max.ms", "10000"), rejectsTimestamp(-20_000)},
		{logSetting("message.timestamp.after.max.ms", "10000"), rejectsTimestamp(20_000)},
		{logSetting(config.CleanupPolicy, config.CleanupCompact), func() bool {
			// a compacted topic rejects a record without a key
			return rejects(small(), kafka.ErrInvalidRecord)
		}},
		{dynamicSetting{config.CompressionType, config.CompressionType, "snappy"}, func() bool {
			value := []byte(fmt.Sprintf("%0500d", t.Now()))
			c.write(t, c.record(nil, value))
			return !c.stores(c.leaderNode(), value)
		}},
		{dynamicSetting{config.SegmentMs, "log.roll.ms", "20"}, func() bool {
			c.write(t, small())
			t.Sleep(30 * time.Millisecond)
			segment := fmt.Sprintf("%s-0/%020d.log", c.Topic.Name, c.write(t, small()))
			return c.onAllReplicas(func(n *harness.Node) bool {
				_, rolled := n.Disk().Contents(segment)
				return rolled
			})()
		}},
	}
}

// checkSetting changes a setting and deletes it again. Each change must take effect without a
// restart, and the new value must survive a restart.
//
// Rule T-SettingApplies: Setting or deleting a topic, broker or cluster configuration takes effect
// within 200 ms.
func (c *checker) checkSetting(t *task.Task) {
	probes := c.settingProbes(t)
	probe := probes[c.draw.Below(uint64(len(probes)))]
	expect := func(want bool, state string) {
		what := fmt.Sprintf("%s=%s %s", probe.topicName, probe.value, state)
		c.within(t, "T-SettingApplies", harness.LatencyMax, what,
			func() bool { return probe.inEffect() == want })
	}
	expect(false, "has no effect before it is set")
	scope, undo := c.apply(t, probe.dynamicSetting)
	expect(true, "takes effect when set for "+scope)
	c.mayRestart(t, c.leaderNode())
	expect(true, "stays in effect when set for "+scope)
	undo()
	expect(false, "loses its effect when deleted for "+scope)
}

// apply sets a setting for a randomly chosen scope: the topic, the cluster or each broker. It
// returns a description of the scope and a function that deletes the setting.
func (c *checker) apply(t *task.Task, s dynamicSetting) (scope string, undo func()) {
	var brokers []string
	switch c.draw.Below(3) {
	case 0:
		c.alterTopic(t, s.topicName, &s.value)
		return "the topic", func() { c.alterTopic(t, s.topicName, nil) }
	case 1:
		scope, brokers = "the cluster", []string{""}
	default:
		scope = "each broker"
		for _, n := range c.replicas {
			brokers = append(brokers, fmt.Sprint(n.ID))
		}
	}
	alter := func(value *string) {
		for i, name := range brokers {
			c.alter(t, c.replicas[i], kmsg.ConfigResourceTypeBroker, name, s.brokerName, value)
		}
	}
	c.alterTopic(t, s.topicName, nil) // a topic override would take precedence
	alter(&s.value)
	return scope, func() { alter(nil) }
}

func (c *checker) alterTopic(t *task.Task, name string, value *string) {
	through := c.replicas[c.draw.Below(uint64(len(c.replicas)))]
	c.alter(t, through, kmsg.ConfigResourceTypeTopic, c.Topic.Name, name, value)
}

// alter sets a setting of a resource, or deletes it if the value is nil.
func (c *checker) alter(t *task.Task, through *harness.Node, kind kmsg.ConfigResourceType,
	resource, name string, value *string) {
	request := harness.AlterConfig(0, kind, resource, name, value)
	c.within(t, "T-SettingApplies", harness.LatencyMax, "a change of "+name+" succeeds", func() bool {
		reply, ok := harness.Request(t, c.Client.Broker(t, through.ID), request)
		return ok && reply.Resources[0].ErrorCode == 0
	})
}

// stores reports whether a broker's files of the topic contain a value, or are about to.
func (c *checker) stores(n *harness.Node, value []byte) bool {
	if r := n.Replica(c.Topic.Name, 0); r != nil && bytes.Contains(r.Log.Unwritten(), value) {
		return true
	}
	dir := c.Topic.Name + "-0"
	return slices.ContainsFunc(n.Disk().Names(dir), func(name string) bool {
		contents, _ := n.Disk().Contents(dir + "/" + name)
		return bytes.Contains(contents, value)
	})
}
