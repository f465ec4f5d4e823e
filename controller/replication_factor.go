package controller

import (
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/protocol/statetopic"
)

// A replication factor that no client has chosen follows the cluster: a topic starts with as many
// replicas as there are brokers, and the healer adds more as brokers join, up to
// healingconfig.DefaultReplicasMax. The ledger records which topics follow.

// factorSetting returns the setting that has a topic's default replication factor.
func factorSetting(topic string) string {
	switch topic {
	case kafka.ConsumerOffsetsTopic:
		return config.OffsetsTopicReplicationFactor
	case kafka.TransactionStateTopic:
		return config.TransactionTopicReplicas
	case kafka.ShareGroupStateTopic:
		return config.ShareTopicReplicas
	}
	return config.DefaultReplication
}

// followsCluster reports whether a replication factor setting is derived from the brokers.
func (v View) followsCluster(setting string) bool {
	layers := v.Layers()
	_, source, _ := layers.BrokerValue(setting)
	return source == config.FromDefault && layers.Clustered()
}

// replicationFactor returns the value of a replication factor setting. If that follows the cluster,
// the brokers are the registered ones or the number that the caller expects, whichever is larger.
func (v View) replicationFactor(setting string, expected int) int16 {
	if !v.followsCluster(setting) {
		return int16(v.setting(setting))
	}
	return int16(min(healingconfig.DefaultReplicasMax, max(1, expected, v.Image.BrokerCount())))
}

// ReplicasMin returns the replication factor that the healer gives a topic, or 0 if it was chosen.
func (v View) ReplicasMin(topic *image.Topic) int {
	if ledger.FactorOf(v.Image, topic.ID) != ledger.Default {
		return 0
	}
	factor := int(v.replicationFactor(factorSetting(topic.Name), 1))
	factor = min(factor, healingconfig.DefaultReplicasMax, v.Image.BrokerCount())
	// If a write would need both of two replicas, the restart of either broker would stop the topic.
	// It then waits for the third.
	if factor == 2 && v.MinISR(topic.Name).For(factor) == factor {
		return 0
	}
	return factor
}

// AdoptFactors returns the records that give the ledger its missing entries: those of topics that a
// standalone node, Apache Kafka or a release up to 0.6 has created. A new active controller calls
// it before any broker can join, because more brokers would hide how a factor came about.
func (v View) AdoptFactors() (records []record.Record) {
	for topic := range v.Image.Topics() {
		v.pace()
		isSmall := topic.ReplicationFactor() < healingconfig.DefaultReplicasMax
		if !isSmall || ledger.FactorOf(v.Image, topic.ID) != ledger.Unrecorded {
			continue
		}
		origin := ledger.Chosen
		if v.seemsDefault(topic) {
			origin = ledger.Default
		}
		records = append(records, origin.Put(topic.ID))
	}
	return records
}

// seemsDefault reports whether a topic holds state, or probably could not have had more replicas at
// its creation. Any other may have few replicas on purpose.
func (v View) seemsDefault(topic *image.Topic) bool {
	kind, _ := v.Image.Config(image.TopicResource(topic.Name)).Get(statetopic.Setting)
	if statetopic.Of(topic.Name, kind) != "" {
		return true
	}
	first := topic.Partition(0)
	if first == nil || len(first.Replicas) >= v.Image.BrokerCount() {
		return true
	}
	// A larger cluster would have spread several partitions over more brokers.
	isElsewhere := func(id kafka.BrokerID) bool { return !slices.Contains(first.Replicas, id) }
	for _, p := range topic.Partitions() {
		if slices.ContainsFunc(p.Replicas, isElsewhere) {
			return false
		}
	}
	return topic.PartitionCount() > 1 || v.areFounders(first.Replicas)
}

// areFounders reports whether the cluster can have started with just these brokers. Nodes that join
// normally get higher IDs, and then receive the new partitions, because they have fewer.
func (v View) areFounders(ids []kafka.BrokerID) bool {
	if v.Layers().StaticVoterCount() >= healingconfig.DefaultReplicasMax {
		return false
	}
	for b := range v.Image.Brokers() {
		if b.ID < slices.Max(ids) && !slices.Contains(ids, b.ID) {
			return false
		}
	}
	return true
}
