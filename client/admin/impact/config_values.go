package impact

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/metadata/config"
)

// values are configs by name.
type values map[string]string

// Get implements config.Overrides.
func (v values) Get(name string) (string, bool) {
	value, found := v[name]
	return value, found
}

func (v values) text(name string) string {
	if value, found := v[name]; found {
		return value
	}
	return unknown
}

// number returns a limit, or -1 if it is unlimited or unknown.
func (v values) number(name string) int64 {
	if n, err := strconv.ParseInt(v[name], 10, 64); err == nil {
		return n
	}
	return -1
}

// topicValues are a topic's configs. The maps are nil if the topic cannot be described.
type topicValues struct{ effective, own values }

func topicConfigs(ctx context.Context, client *kgo.Client, names []string) map[string]topicValues {
	ctx, cancel := limit(ctx)
	defer cancel()
	// After an error, the values are unknown.
	described, _ := admin.DescribeConfigs(ctx, client, kmsg.ConfigResourceTypeTopic, names...)
	topics := map[string]topicValues{}
	for _, resource := range described {
		t := topicValues{values{}, values{}}
		for _, c := range resource.Configs {
			if t.effective[c.Key] = c.MaybeValue(); c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				t.own[c.Key] = c.MaybeValue()
			}
		}
		if resource.Err == nil {
			topics[resource.Name] = t
		}
	}
	return topics
}

// brokerValues are a broker's configs by source. It is nil if the broker cannot be described.
type brokerValues map[kmsg.ConfigSource]values

// brokerConfigs describes the broker with the given ID, or all brokers for "". The result is never
// empty.
func brokerConfigs(ctx context.Context, client *kgo.Client, id string) (all []brokerValues) {
	ctx, cancel := limit(ctx)
	defer cancel()
	adm := kadm.NewClient(client)
	metadata, _ := adm.BrokerMetadata(ctx) // after an error, there are no IDs
	ids := slices.DeleteFunc(metadata.Brokers.NodeIDs(),
		func(other int32) bool { return id != "" && id != strconv.Itoa(int(other)) })
	var described kadm.ResourceConfigs
	if len(ids) > 0 {
		described, _ = adm.DescribeBrokerConfigs(ctx, ids...) // a partial result is useful
	}
	for _, resource := range described {
		b := brokerValues{}
		for _, c := range resource.Configs {
			for _, s := range c.Synonyms {
				if b[s.Source] == nil {
					b[s.Source] = values{}
				}
				if s.Value != nil {
					b[s.Source][s.Key] = *s.Value
				}
			}
		}
		if resource.Err == nil {
			all = append(all, b)
		}
	}
	if len(all) == 0 {
		return []brokerValues{nil}
	}
	return all
}

// inherited returns the value of a topic config for a topic that does not override it.
func (b brokerValues) inherited(name string) string {
	if _, defined := config.Topic(name); b == nil || !defined {
		return unknown
	}
	return config.Layers{Broker: b[kmsg.ConfigSourceDynamicBrokerConfig],
		AllBrokers: b[kmsg.ConfigSourceDynamicDefaultBrokerConfig],
		Static:     b[kmsg.ConfigSourceStaticBrokerConfig]}.TopicValue(config.Nothing{}, name)
}

// inheritedAfter is like inherited, after a change to one source of the broker's configs.
func (b brokerValues) inheritedAfter(name string, source kmsg.ConfigSource,
	change kadm.AlterConfig) string {
	if b == nil && change.Op == kadm.DeleteConfig {
		return unknown
	}
	next, layer := brokerValues{}, values{}
	maps.Copy(next, b)
	maps.Copy(layer, b[source])
	if next[source] = layer; change.Op == kadm.DeleteConfig {
		delete(layer, change.Name)
	} else {
		layer[change.Name] = edited(b.inherited(name), change)
	}
	return next.inherited(name)
}

// edited returns a value after a change other than a deletion.
func edited(old string, change kadm.AlterConfig) string {
	split := func(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
	if old == unknown || change.Op == kadm.SetConfig {
		old = ""
	}
	given := split(*change.Value)
	items := slices.DeleteFunc(split(old), func(s string) bool { return slices.Contains(given, s) })
	if change.Op != kadm.SubtractConfig {
		items = append(items, given...)
	}
	return strings.Join(items, ",")
}
