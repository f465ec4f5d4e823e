package overview

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkReassignments counts the ongoing reassignments, and removes the under-replication that they
// cause from the snapshot. If the request fails, the snapshot is unchanged.
func (s *snapshot) checkReassignments(ctx context.Context, broker kmsg.Requestor) {
	if len(s.UnderReplicated) == 0 || s.Quorum.State == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	response, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, broker)
	if err == nil {
		s.excludeAdding(response.Topics)
	}
}

// excludeAdding removes from UnderReplicated the partitions whose ISR lacks only replicas that a
// reassignment is adding, as Kafka's metric does.
func (s *snapshot) excludeAdding(topics []kmsg.ListPartitionReassignmentsResponseTopic) {
	routine := map[string]bool{}
	for _, t := range topics {
		for _, moving := range t.Partitions {
			s.Reassigning++
			p := s.Metadata.Topics[t.Topic].Partitions[moving.Partition]
			lags := func(id int32) bool {
				return !slices.Contains(p.ISR, id) && !slices.Contains(moving.AddingReplicas, id)
			}
			routine[fmt.Sprintf("%s-%d", t.Topic, moving.Partition)] =
				!slices.ContainsFunc(p.Replicas, lags)
		}
	}
	s.UnderReplicated = slices.DeleteFunc(s.UnderReplicated,
		func(name string) bool { return routine[name] })
}
