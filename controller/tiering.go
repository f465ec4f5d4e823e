package controller

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/statetopic"
)

// endedTopicsMax keeps config.RemoteStorageEndedTopics within the size of a config value.
const endedTopicsMax = 1024

// IsTiered reports whether a topic has tiered storage enabled. It costs one lookup.
func (v View) IsTiered(topic string) bool {
	return !IsInternal(topic) && config.IsTiered(v.Image.Config(image.TopicResource(topic)))
}

// HasTieredTopics reports whether any topic has tiered storage enabled. It takes constant time if
// none has, and otherwise three lookups.
func (v View) HasTieredTopics() bool {
	count := v.Image.TieredTopicCount()
	for _, name := range [...]string{kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic,
		kafka.ShareGroupStateTopic} {
		if count > 0 && config.IsTiered(v.Image.Config(image.TopicResource(name))) {
			count--
		}
	}
	return count > 0
}

// BacksUpState reports whether state topics are copied to the object store even if they are not
// tiered. Every voter must have the store, since any may become the active controller. A broker
// without it only leaves out the partitions that it leads.
func (v View) BacksUpState() bool {
	settings := v.Layers().Remote()
	switch {
	case !settings.Enabled || !settings.BacksUpState:
		return false
	case settings.IsDefault:
		return v.HasTieredTopics()
	case !v.Layers().Clustered():
		return true
	}
	return !slices.ContainsFunc(v.voters(), func(id kafka.BrokerID) bool {
		supported, registered := v.supportsTiering(id)
		return registered && !supported
	})
}

// mayBeStored reports whether a topic is tiered, or holds state that a restore needs.
func mayBeStored(name string, overrides *image.Config) bool {
	kind, _ := overrides.Get(statetopic.Setting)
	return config.IsTiered(overrides) || statetopic.Of(name, kind).IsBackedUp()
}

// withEndedTopics adds the topics that records delete, or whose tiering they disable, to
// config.RemoteStorageEndedTopics. A later controller can then tell them from topics that the
// metadata has lost, whose objects it must keep. The change comes first, in case only a prefix of
// the records is committed.
func (v View) withEndedTopics(records []record.Record) []record.Record {
	defaults := v.Image.Config(image.ClusterResource())
	if _, inUse := defaults.Get(config.RemoteStorageInUse); !inUse {
		return records
	}
	list, _ := defaults.Get(config.RemoteStorageEndedTopics)
	ids, added := strings.Fields(list), false
	for _, r := range records {
		if topic := v.endedBy(r); topic != nil {
			id := topic.ID.String()
			ids = slices.DeleteFunc(ids, func(other string) bool { return other == id })
			ids, added = append(ids[max(0, len(ids)+1-endedTopicsMax):], id), true
		}
	}
	if !added {
		return records
	}
	return slices.Insert(records, 0, record.Record(&record.ConfigRecord{
		ResourceType: record.BrokerResource, Name: config.RemoteStorageEndedTopics,
		Value: new(strings.Join(ids, " "))}))
}

// endedBy returns the topic that a record deletes or leaves without tiering, if the store may have
// it, and otherwise nil.
func (v View) endedBy(r record.Record) *image.Topic {
	switch r := r.(type) {
	case *record.RemoveTopicRecord:
		topic := v.Image.TopicByID(r.TopicID)
		if topic != nil && mayBeStored(topic.Name, v.Image.Config(image.TopicResource(topic.Name))) {
			return topic
		}
	case *record.ConfigRecord:
		if r.ResourceType == record.TopicResource && r.Name == config.RemoteStorageEnable &&
			v.IsTiered(r.ResourceName) && !config.IsTiered(new(image.Config).With(r.Name, r.Value)) {
			return v.Image.Topic(r.ResourceName)
		}
	}
	return nil
}
