package healer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// A topic whose replication factor follows the cluster gains replicas as brokers join; see
// controller.View.ReplicasMin. Such a move has no source, and is as urgent as a replacement. Pinned
// partitions keep the replicas that an operator has chosen.

// recordFactors records which of the created topics follow the cluster.
func (a *amendment) recordFactors(q *kmsg.CreateTopicsRequest, records []record.Record) {
	isDefault := map[string]bool{}
	for i := range q.Topics {
		isDefault[q.Topics[i].Topic] = healingconfig.HasDefaultFactor(&q.Topics[i])
	}
	var origin ledger.Factor
	for _, entry := range records {
		switch r := entry.(type) {
		case *record.TopicRecord: // its partitions follow
			origin = ledger.Chosen
			if isDefault[r.Name] {
				origin = ledger.Default
			}
		case *record.PartitionRecord:
			if r.PartitionID == 0 && len(r.Replicas) < healingconfig.DefaultReplicasMax {
				a.added = append(a.added, origin.Put(r.TopicID))
			}
		}
	}
}

// noteShrinking makes a topic follow the cluster once a drain has left it too few brokers. Such a
// drain moves every partition.
func (a *amendment) noteShrinking(id kafka.TopicPartition, target []int32) {
	const full = healingconfig.DefaultReplicasMax
	wasFull := a.image.Partition(id).ReplicationFactor() >= full
	shrinks := wasFull && len(target) > 0 && len(target) < full
	if id.Partition == 0 && shrinks && ledger.FactorOf(a.image, id.Topic) == ledger.Unrecorded {
		a.added = append(a.added, ledger.Default.Put(id.Topic))
	}
}

// replicasMin returns the replication factor to which a topic's unpinned partitions grow, or 0.
func (s *state) replicasMin(topic *image.Topic) int {
	if slices.ContainsFunc(s.brokers, (*broker).awaitsAdditions) {
		return 0
	}
	return s.ReplicasMin(topic)
}

// awaitsAdditions reports whether the broker, as a leader, could reject writes until an added
// replica has caught up.
func (b *broker) awaitsAdditions() bool {
	return !slices.ContainsFunc(b.Features, func(f record.Feature) bool {
		return f.Name == healing.Feature && f.Max >= healing.GrowthLevel
	})
}

// countGrowing returns the number of partitions that gain a replica now or with the next plan.
func (h *Healer) countGrowing() (count int) {
	if !h.executes() || h.isPaused() || h.isStuck() {
		return 0
	}
	for topic := range h.Image.Topics() {
		wanted := h.replicasMin(topic)
		if wanted == 0 {
			continue
		}
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if p.ReplicationFactor() < wanted && h.canGrow(id, p) {
				count++
			}
		}
	}
	return count
}

// isStuck reports whether replicas are missing, but obstacles leave nothing to move.
func (h *Healer) isStuck() bool {
	if h.plan == nil || len(h.plan.replacements)+len(h.moves) > 0 {
		return false
	}
	return slices.ContainsFunc(h.plan.blocked,
		func(b *blocked) bool { return b.goal == placement.ForReplication })
}

func (s *state) canGrow(id kafka.TopicPartition, p *image.Partition) bool {
	isCandidate := func(b *broker) bool {
		isNew := !slices.Contains(p.Replicas, b.ID) || slices.Contains(p.AddingReplicas, b.ID)
		return isNew && s.receives(b.ID)
	}
	return s.permits(id, placement.ForSpread) && slices.ContainsFunc(s.brokers, isCandidate)
}
