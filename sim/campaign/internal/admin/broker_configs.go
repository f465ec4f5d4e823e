package admin

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// A setting that a broker takes while it runs may be set for all brokers, and for one of them. What
// is set for one counts there, then what is set for all, then what the broker was started with.

// defaults are what an admin has set in this way: for all brokers, which have no name, and for one.
type defaults struct {
	values map[settingOf]string
	// inDoubt is set once there was no answer: a change may still come about.
	inDoubt bool
}

type settingOf struct{ broker, name string }

// changeDefault sets a setting at one of its places or takes it back, and looks which value counts.
func (d *admin) changeDefault(t *task.Task, op *chance.Stream) {
	if d.defaults.inDoubt {
		return
	}
	own := fmt.Sprint(d.Run.Cluster.Brokers[0].ID)
	at := settingOf{[]string{"", own}[op.Below(2)],
		[]string{config.CompressionGzipLevel, config.CompressionZstdLevel,
			"replica.alter.log.dirs.io.max.bytes.per.second"}[op.Below(3)]}
	value := fmt.Sprint(1 + op.Below(9))
	change := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	change.Name, change.Value = at.name, &value
	if op.OneIn(3) {
		change.Op, change.Value = kmsg.IncrementalAlterConfigOpDelete, nil
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.SetVersion(rpc.DrawVersion(op, 0, 1))
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: at.broker,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}}}
	_, response := d.Call(t, request)
	answer, ok := response.(*kmsg.IncrementalAlterConfigsResponse)
	if !ok || answer.Resources[0].ErrorCode != 0 {
		d.defaults.inDoubt = true
		if ok && rpc.RejectsChange(kafka.ErrorCode(answer.Resources[0].ErrorCode)) {
			d.Fail("altering %s of broker %q failed: %+v", at.name, at.broker, answer.Resources[0])
		}
		return
	}
	if d.defaults.values == nil {
		d.defaults.values = map[settingOf]string{}
	}
	delete(d.defaults.values, at)
	if change.Value != nil {
		d.defaults.values[at] = value
	}
	d.checkDefaults(t, at.name, own)
}

// checkDefaults asks for a setting of one broker, and of all.
func (d *admin) checkDefaults(t *task.Task, name, own string) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.SetVersion(4)
	for _, broker := range []string{own, ""} {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeBroker, broker
		resource.ConfigNames = []string{name}
		request.Resources = append(request.Resources, resource)
	}
	_, response := d.Call(t, request)
	answer, ok := response.(*kmsg.DescribeConfigsResponse)
	if !ok {
		return
	}
	all, ofAll := d.defaults.values[settingOf{"", name}]
	one, ofOne := d.defaults.values[settingOf{own, name}]
	if !ofOne {
		one = all
	}
	shown := func(i int) (value string, dynamic bool) {
		for _, c := range answer.Resources[i].Configs {
			dynamic = c.Source == kmsg.ConfigSourceDynamicBrokerConfig ||
				c.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig
			if dynamic && c.Value != nil {
				value = *c.Value
			}
		}
		return value, dynamic
	}
	if value, dynamic := shown(0); value != one || dynamic != (ofOne || ofAll) {
		d.Fail("%s of broker %s is %q, and was set to %q", name, own, value, one)
	}
	if value, dynamic := shown(1); value != all || dynamic != ofAll {
		d.Fail("%s of all brokers is %q, and was set to %q", name, value, all)
	}
}
