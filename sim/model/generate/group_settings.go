package generate

import (
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A config request is about a group with probability 1/groupSettingsOneIn.
const groupSettingsOneIn = 4

// groupSettings sometimes generates a request about a group's config, and otherwise returns nil.
func (a *Generator) groupSettings(key int16) kmsg.Request {
	draw := a.draw.Fork("group settings")
	if !draw.OneIn(groupSettingsOneIn) {
		return nil
	}
	of := &Generator{draw: &draw, state: a.state}
	switch key {
	case wire.KeyIncrementalAlterConfigs:
		return of.alterGroupSettings()
	case wire.KeyDescribeConfigs:
		q := kmsg.NewPtrDescribeConfigsRequest()
		q.IncludeSynonyms = draw.OneIn(2)
		one := kmsg.NewDescribeConfigsRequestResource()
		one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeGroupConfig, of.anyGroupName()
		q.Resources = append(q.Resources, one)
		return q
	}
	return nil
}

func (a *Generator) alterGroupSettings() kmsg.Request {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.ValidateOnly = a.draw.OneIn(8)
	one := kmsg.NewIncrementalAlterConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeGroupConfig, a.anyGroupName()
	for range 1 + a.draw.Below(3) {
		s := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		name, value := a.groupSetting()
		s.Name, s.Value = name, &value
		if a.draw.OneIn(4) {
			s.Op, s.Value = kmsg.IncrementalAlterConfigOpDelete, nil
		}
		one.Configs = append(one.Configs, s)
	}
	q.Resources = append(q.Resources, one)
	return q
}

// groupSetting returns a group setting with a value near the broker's bounds, or occasionally an
// unknown setting.
func (a *Generator) groupSetting() (name, value string) {
	if !a.state.Broker.Apache && a.draw.OneIn(16) {
		return oneOf(a.draw, []string{"share.unknown", "streams.unknown",
			"session.timeout.ms", "consumer.unknown", ""}), "45000"
	}
	// Choose a consumer.* setting half of the time, because the model also checks how those settings
	// affect the group.
	consumer := a.draw.OneIn(2)
	definition := oneOf(a.draw, slices.DeleteFunc(slices.Clone(config.Groups()),
		func(d config.Definition) bool {
			return strings.HasPrefix(d.Name, "consumer.") != consumer || d.Extension && a.state.Broker.Apache
		}))
	if definition.Type == config.String {
		return definition.Name, oneOf(a.draw, []string{"", "dlq.jobs", "earliest", "read_committed",
			"by_duration:P1DT2H-3.5S", "by_duration:-PT1S", "by_duration:PT1.5H", "by_duration:P"})
	}
	if a.draw.OneIn(4) {
		return definition.Name, Value(a.draw, &definition)
	}
	return definition.Name, oneOf(a.draw, []string{"0", "1", "5000", "14999", "15000", "15001",
		"44999", "45000", " 50000 ", "60000", "60001", "soon"})
}
