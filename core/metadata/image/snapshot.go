package image

import (
	"iter"

	"odradek/core/kafka"
	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// metadataVersion names the feature that is written first in a snapshot, because its level can
// determine how later records are read.
const metadataVersion = "metadata.version"

// Records yields the records that rebuild this image from an empty one. They are in the order of
// Kafka's snapshots: features, brokers, controllers, topics with their partitions, configurations,
// quotas, producer IDs, ACLs, SCRAM credentials and delegation tokens. Source: KIP-630.
func (i *Image) Records() iter.Seq[record.Record] {
	return func(yield func(record.Record) bool) {
		more := true
		put := func(r record.Record) { more = more && yield(r) }
		i.putFeatures(put)
		i.putNodes(put)
		i.putTopics(put)
		i.putConfigs(put)
		i.putAccess(put, record.KeyClientQuota)
		if i.nextProducerID != kafka.NoProducerID {
			put(&record.ProducerIDsRecord{BrokerID: kafka.NoBroker, BrokerEpoch: -1,
				NextProducerID: i.nextProducerID})
		}
		i.putAccess(put, record.KeyAccessControlEntry)
		i.putAccess(put, record.KeyUserScramCredential)
		i.putAccess(put, record.KeyDelegationToken)
	}
}

func (i *Image) putFeatures(put func(record.Record)) {
	if level, ok := tree.Get(i.features, metadataVersion); ok {
		put(&record.FeatureLevelRecord{Name: metadataVersion, Level: level})
	}
	for name, level := range tree.All(i.features) {
		if name != metadataVersion {
			put(&record.FeatureLevelRecord{Name: name, Level: level})
		}
	}
}

func (i *Image) putNodes(put func(record.Record)) {
	for broker := range i.Brokers() {
		put(broker.record())
	}
	for controller := range i.Controllers() {
		put(controller)
	}
}

func (i *Image) putTopics(put func(record.Record)) {
	for topic := range i.TopicsByID() {
		put(&record.TopicRecord{Name: topic.Name, TopicID: topic.ID, Ancestry: topic.Ancestry})
		for p, partition := range topic.partitions {
			put(partition.Record(topic.ID, p))
		}
	}
}

func (i *Image) putConfigs(put func(record.Record)) {
	for resource, config := range i.Configs() {
		for _, entry := range config.entries {
			put(&record.ConfigRecord{ResourceType: resource.Type, ResourceName: resource.Name,
				Name: entry.Name, Value: &entry.Value})
		}
	}
}
