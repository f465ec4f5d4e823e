package impact

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/core/base/units"
	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
)

// OfConfigs describes an update that the brokers have validated.
func OfConfigs(ctx context.Context, client *kgo.Client, update admin.ConfigUpdate,
	now time.Time) (i Impact) {
	configs := map[string]*string{}
	for _, change := range update.Changes {
		configs[change.Name] = change.Value
		i.object(wrongUnit(change.Name, change.Value))
	}
	switch update.Kind {
	case kmsg.ConfigResourceTypeTopic:
		i.Add(ofTopicConfigs(ctx, client, update, now))
	case kmsg.ConfigResourceTypeBroker:
		for _, id := range update.Names {
			i.Add(ofBrokerConfigs(ctx, client, id, update.Changes, now))
		}
	case kmsg.ConfigResourceTypeGroupConfig:
		for _, name := range update.Names {
			i.Add(OfQueueSpec(ctx, client, queue.Spec{Name: name, Configs: configs}))
		}
	}
	return i
}

func ofTopicConfigs(ctx context.Context, client *kgo.Client, update admin.ConfigUpdate,
	now time.Time) (i Impact) {
	current, tightened := topicConfigs(ctx, client, update.Names), map[string]values{}
	brokers := sync.OnceValue(func() []brokerValues { return brokerConfigs(ctx, client, "") })
	kinds := sync.OnceValue(func() map[string]statetopic.Kind {
		return stateKinds(ctx, client, update.Names)
	})
	internal := func(topic string) string { return admin.ExplainInternal(topic, kinds()[topic]) }
	for _, topic := range update.Names {
		t, next := current[topic], values{}
		maps.Copy(next, t.effective)
		if slices.ContainsFunc(update.Changes,
			func(c kadm.AlterConfig) bool { return !routine(topic, c) }) {
			i.object(internal(topic))
		}
		for _, change := range update.Changes {
			if removesStateKind(topic, change) && internal(topic) != "" {
				i.effect("end any backup of topic %s as a state topic, so that a restore creates it "+
					"empty unless it is tiered (%s)", topic, internal(topic))
			}
			name, old := change.Name, t.effective.text(change.Name)
			var candidates []string
			if _, set := t.own[name]; change.Op != kadm.DeleteConfig {
				candidates = []string{edited(old, change)}
			} else if set || t.own == nil {
				for _, b := range brokers() {
					candidates = append(candidates, b.inherited(name))
				}
			}
			for _, next[name] = range candidates {
				if i.addHazard("topic "+topic, name, old, next[name]) {
					if limitsRetention(name) {
						tightened[topic] = next
					}
					break
				}
			}
		}
	}
	i.Add(ofRetention(ctx, client, tightened, now))
	return i
}

// removesStateKind reports whether a change makes a topic an ordinary one.
func removesStateKind(topic string, change kadm.AlterConfig) bool {
	setting := ""
	if change.Op == kadm.SetConfig && change.Value != nil {
		setting = *change.Value
	}
	return change.Name == statetopic.Setting && statetopic.Of(topic, setting) == ""
}

// ofBrokerConfigs describes a change to the topic defaults of one broker, or of all for id "".
func ofBrokerConfigs(ctx context.Context, client *kgo.Client, id string,
	changes []kadm.AlterConfig, now time.Time) (i Impact) {
	source, owner := kmsg.ConfigSourceDynamicDefaultBrokerConfig, "all topics that do not set it"
	if id != "" {
		source, owner = kmsg.ConfigSourceDynamicBrokerConfig, owner+", on broker "+id+","
	}
	brokers := sync.OnceValue(func() []brokerValues { return brokerConfigs(ctx, client, id) })
	defaults, tightens := values{}, false
	for _, change := range changes {
		name := topicConfigOf(change.Name)
		if name == "" {
			continue
		}
		for _, b := range brokers() {
			defaults[name] = b.inheritedAfter(name, source, change)
			if i.addHazard(owner, name, b.inherited(name), defaults[name]) {
				tightens = tightens || limitsRetention(name)
				break
			}
		}
	}
	if tightens {
		i.Add(ofRetention(ctx, client, inheritors(ctx, client, defaults), now))
	}
	return i
}

// topicConfigOf returns the topic config whose default a broker config sets, or "".
func topicConfigOf(brokerConfig string) string {
	for _, definition := range config.Topics() {
		for _, synonym := range definition.Synonyms {
			if synonym.Name == brokerConfig {
				return definition.Name
			}
		}
	}
	return ""
}

// inheritors returns the future configs of the topics whose retention new defaults change.
func inheritors(ctx context.Context, client *kgo.Client, defaults values) map[string]values {
	listing, cancel := limit(ctx)
	defer cancel()
	all, _ := kadm.NewClient(client).ListTopics(listing) // the hazard is reported in any case
	affected := map[string]values{}
	for topic, t := range topicConfigs(ctx, client, all.Names()) {
		for name, value := range defaults {
			if _, set := t.own[name]; !set && limitsRetention(name) {
				t.effective[name], affected[topic] = value, t.effective
			}
		}
	}
	return affected
}

// addHazard adds an effect and returns true if the change of a topic config can lose records.
func (i *Impact) addHazard(owner, name, old, next string) bool {
	for _, h := range hazards {
		if h.name == name && h.applies(old, next) {
			i.effect("change %s of %s from %s to %s: %s", name, owner, readable(name, old),
				readable(name, next), h.text)
			return true
		}
	}
	return false
}

func readable(name, value string) string {
	if text := units.ReadableConfig(name, value); text != "" {
		return value + " (" + text + ")"
	}
	return cmp.Or(value, "an empty value")
}
