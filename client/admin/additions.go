package admin

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/healing"
)

// additionsTimeout limits the wait for a controller, without which topics can still be described.
const additionsTimeout = 2 * time.Second

// Additions has the new replicas of each reassignment in flight. Metadata lists them together with
// the original ones, which looks like a higher replication factor and an incomplete ISR.
type Additions map[PartitionID][]int32

// ReadAdditions sends a request only if one of the topics has an incomplete ISR. The result is
// empty if that fails, as it does without a quorum or without Describe on the cluster.
func ReadAdditions(ctx context.Context, broker kmsg.Requestor,
	topics ...kadm.TopicDetail) Additions {
	if !slices.ContainsFunc(topics, hasIncompleteISR) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, additionsTimeout)
	defer cancel()
	ongoing, _ := ListReassignments(ctx, broker)
	all := Additions{}
	for _, r := range ongoing {
		all[PartitionID{r.Topic, r.Partition}] = r.Adding
	}
	return all
}

func hasIncompleteISR(topic kadm.TopicDetail) bool {
	for _, p := range topic.Partitions {
		if len(p.ISR) < len(p.Replicas) {
			return true
		}
	}
	return false
}

// Of returns the new replicas of a partition.
func (a Additions) Of(p kadm.PartitionDetail) []int32 {
	return a[PartitionID{p.Topic, p.Partition}]
}

// Original returns the other replicas of a partition.
func (a Additions) Original(p kadm.PartitionDetail) []int32 { return Without(p.Replicas, a.Of(p)) }

// IsUnderReplicated reports whether one of the original replicas is outside the ISR.
func (a Additions) IsUnderReplicated(p kadm.PartitionDetail) bool {
	return len(p.ISR) < len(p.Replicas) && len(Without(a.Original(p), p.ISR)) > 0
}

// ReplicationFactor returns the lowest number of original replicas among a topic's partitions.
func (a Additions) ReplicationFactor(topic kadm.TopicDetail) int {
	factor := topic.Partitions.NumReplicas()
	for _, p := range topic.Partitions {
		factor = min(factor, len(a.Original(p)))
	}
	return factor
}

// Discount counts the partitions again, and does not expect the given replicas to be in the ISR.
func (h *Health) Discount(additions Additions) {
	all := Additions{}
	maps.Copy(all, h.additions)
	maps.Copy(all, additions)
	h.additions = all
	h.countPartitions()
}

// healingAdditions returns the replicas that the healer was adding to fully replicated partitions
// when the metadata was read. That includes moves that have completed since, or a series of short
// moves would keep the cluster from ever looking healthy.
func (h *Health) healingAdditions(ctx context.Context, broker kmsg.Requestor) Additions {
	all := Additions{}
	for i, m := range slices.Concat(h.Healing.Running, h.Healing.Recent) {
		p := h.Metadata.Topics[m.Topic].Partitions[m.Partition]
		if !awaitsOnlyTarget(p, m) {
			continue
		}
		if isRunning := i < len(h.Healing.Running); isRunning || hasArrived(ctx, broker, m) {
			all[PartitionID{m.Topic, m.Partition}] = Without(p.Replicas, p.ISR)
		}
	}
	return all
}

// awaitsOnlyTarget reports whether a partition's ISR lacks just the replicas that a move adds.
func awaitsOnlyTarget(p kadm.PartitionDetail, m healing.Move) bool {
	missing := Without(p.Replicas, p.ISR)
	return len(missing) > 0 && containsAll(m.To, missing) && containsAll(p.ISR, m.From)
}

// hasArrived reports whether current metadata has all target replicas of a move in the ISR.
func hasArrived(ctx context.Context, broker kmsg.Requestor, m healing.Move) bool {
	now, err := ReadMetadata(ctx, broker, m.Topic)
	return err == nil && containsAll(now.Topics[m.Topic].Partitions[m.Partition].ISR, m.To)
}
