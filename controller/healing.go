package controller

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// This file has the rules that self-healing adds to other decisions; see controller/healer.

// checkTarget validates the replicas of a reassignment. Kafka rejects a cordoned or unregistered
// broker even if it only keeps its replica. That would prevent the repair of the other replicas, so
// a planned reassignment is checked only for its additions.
func (v View) checkTarget(request *kmsg.AlterPartitionAssignmentsRequest, p *image.Partition,
	replicas []kafka.BrokerID) *fault {
	distinct := slices.Compact(slices.Sorted(slices.Values(replicas)))
	if !healing.IsPlanned(request) || len(replicas) == 0 || len(distinct) < len(replicas) {
		return v.checkAssignment(replicas, 0)
	}
	added := slices.DeleteFunc(distinct,
		func(id kafka.BrokerID) bool { return slices.Contains(p.Replicas, id) })
	if len(added) == 0 {
		return nil
	}
	for _, id := range v.excludedBrokers() { // the plan may be older than the exclusion
		if slices.Contains(added, id) {
			return faultf(kafka.ErrInvalidReplicaAssignment, "Broker %d is excluded or drained.", id)
		}
	}
	return v.checkAssignment(added, 0)
}

func (v View) excludedBrokers() []kafka.BrokerID {
	excluded, _, _ := v.Layers().BrokerValue(healingconfig.ExcludedBrokers)
	drained, _, _ := v.Layers().BrokerValue(healingconfig.DrainedBrokers)
	return healingconfig.ParseBrokers(excluded + "," + drained)
}

// checkHealing rejects a healing setting for one broker. It would apply only while that node is the
// active controller.
func (a *alteration) checkHealing(change *record.ConfigRecord) *fault {
	if a.resource.Name == "" || !strings.HasPrefix(change.Name, "cluster.healing.") {
		return nil
	}
	return faultf(kafka.ErrInvalidRequest, "%s applies to the whole cluster: set it as the default"+
		" of all brokers", change.Name)
}

// adjustHealingDefault replaces the default among the values of a setting with that of this
// cluster, and reports whether the setting has such a default.
func (v View) adjustHealingDefault(sets []config.Set) bool {
	for i, set := range sets {
		if set.Name == healingconfig.Mode && set.Source == config.FromDefault {
			sets[i].Value = ledger.DefaultMode(v.Image)
			return true
		}
	}
	return false
}

// isHealingCompacted reports whether the healer is adding a replica to a compacted partition. A new
// leader could make that replica start over, so preferred elections wait.
func (v View) isHealingCompacted(topic *image.Topic, id kafka.Partition) bool {
	if len(topic.Partition(id).AddingReplicas) == 0 {
		return false
	}
	_, owned := ledger.MoveOf(v.Image, kafka.TopicPartition{Topic: topic.ID, Partition: id})
	return owned && v.TopicConfig(topic.Name).CleanupCompact
}

// lostBrokers returns those that have been absent for the delay, whose replicas the healer
// replaces.
func (v View) lostBrokers() (ids []kafka.BrokerID) {
	for _, a := range ledger.Absences(v.Image) {
		isBroker := a.Place == ledger.Place{Broker: a.Broker}
		if isBroker && a.Elapsed.Milliseconds() >= v.setting(healingconfig.Delay) {
			ids = append(ids, a.Broker)
		}
	}
	return ids
}
