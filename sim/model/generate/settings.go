package generate

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// setting returns a random topic setting. The model validates every record, as Kafka does, so
// compressed.batch.validation keeps its default.
func (a *Generator) setting() *config.Definition {
	definitions := slices.DeleteFunc(slices.Clone(config.Topics()), func(d config.Definition) bool {
		return d.Name == config.CompressedBatchValidation || (d.Extension && a.state.Broker.Apache)
	})
	return &definitions[a.draw.Below(uint64(len(definitions)))]
}

// Value returns a random valid value for a setting, favouring the bounds and the default.
func Value(draw *chance.Stream, d *config.Definition) string {
	a := &Generator{draw: draw}
	r := d.Range()
	switch d.Type {
	case config.Boolean:
		return oneOf(a.draw, []string{"true", "false"})
	case config.String:
		if len(r.Texts) == 0 {
			return "anything"
		}
		return oneOf(a.draw, r.Texts)
	case config.Double:
		return oneOf(a.draw, []string{"0.0", "0.25", "0.5", "1.0"})
	case config.List:
		return a.list(r.Texts)
	}
	if a.draw.OneIn(3) {
		return d.Default
	}
	if a.draw.OneIn(3) {
		return strconv.FormatInt(oneOf(a.draw, []int64{r.Low, r.Or, r.High}), 10)
	}
	// Make every order of magnitude equally likely.
	low := max(r.Low, -1)
	span := uint64(r.High-low) >> a.draw.Below(64)
	return strconv.FormatInt(low+int64(a.draw.Below(span+1)), 10)
}

// list returns a random comma-separated subset of choice. If choice is empty, the setting is a list
// of throttled replicas, and list returns a value in that format.
func (a *Generator) list(choice []string) string {
	if len(choice) == 0 {
		return oneOf(a.draw, []string{"", "*", "0:1", "0:1,1:1"})
	}
	var items []string
	for i := range choice {
		if a.draw.OneIn(2) {
			items = append(items, choice[(i+1)%len(choice)])
		}
	}
	return strings.Join(items, ",")
}

// resource returns a config resource: a topic, or occasionally the broker.
func (a *Generator) resource() (kind kmsg.ConfigResourceType, name string) {
	if a.draw.OneIn(8) {
		return kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(a.state.Broker.ID))
	}
	return kmsg.ConfigResourceTypeTopic, a.topicName()
}

// settingOf returns a setting and value for a resource type. For a broker it makes up a name with
// the client's prefix, because changing a real setting would affect all clients. Kafka stores
// unknown broker settings, since a plug-in may use them.
func (a *Generator) settingOf(kind kmsg.ConfigResourceType) (name, value string, isList bool) {
	if kind == kmsg.ConfigResourceTypeBroker {
		return a.state.Prefix + "setting-" + strconv.Itoa(int(a.draw.Below(3))), "secret", false
	}
	d := a.setting()
	return d.Name, Value(a.draw, d), d.Type == config.List
}

func (a *Generator) alterConfigs() kmsg.Request {
	q := kmsg.NewPtrAlterConfigsRequest()
	q.ValidateOnly = a.draw.OneIn(8)
	one := kmsg.NewAlterConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeTopic, a.topicName()
	for range a.draw.Below(4) {
		s := kmsg.NewAlterConfigsRequestResourceConfig()
		name, value, _ := a.settingOf(one.ResourceType)
		s.Name, s.Value = name, &value
		one.Configs = append(one.Configs, s)
	}
	q.Resources = append(q.Resources, one)
	return q
}

func (a *Generator) incrementalAlterConfigs() kmsg.Request {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.ValidateOnly = a.draw.OneIn(8)
	for range 1 + a.draw.Below(2) {
		one := kmsg.NewIncrementalAlterConfigsRequestResource()
		one.ResourceType, one.ResourceName = a.resource()
		for range 1 + a.draw.Below(3) {
			s := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
			name, value, isList := a.settingOf(one.ResourceType)
			s.Name, s.Value = name, &value
			switch {
			case a.draw.OneIn(4):
				s.Op, s.Value = kmsg.IncrementalAlterConfigOpDelete, nil
			case isList && a.draw.OneIn(2):
				s.Op = oneOf(a.draw, []kmsg.IncrementalAlterConfigOp{
					kmsg.IncrementalAlterConfigOpAppend, kmsg.IncrementalAlterConfigOpSubtract})
			}
			one.Configs = append(one.Configs, s)
		}
		q.Resources = append(q.Resources, one)
	}
	return q
}

func (a *Generator) describeConfigs() kmsg.Request {
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.IncludeSynonyms, q.IncludeDocumentation = a.draw.OneIn(2), a.draw.OneIn(4)
	for range 1 + a.draw.Below(2) {
		one := kmsg.NewDescribeConfigsRequestResource()
		one.ResourceType, one.ResourceName = a.resource()
		for a.draw.OneIn(2) {
			name, _, _ := a.settingOf(one.ResourceType)
			one.ConfigNames = append(one.ConfigNames, name)
		}
		q.Resources = append(q.Resources, one)
	}
	return q
}

func (a *Generator) listConfigResources() kmsg.Request {
	q := kmsg.NewPtrListConfigResourcesRequest()
	for a.draw.OneIn(2) {
		q.ResourceTypes = append(q.ResourceTypes, oneOf(a.draw, []int8{2, 4, 16, 32}))
	}
	return q
}
