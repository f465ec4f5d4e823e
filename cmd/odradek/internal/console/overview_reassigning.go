package console

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
)

// checkReassignments counts the ongoing reassignments, and removes the under-replication that they
// cause from the snapshot, as Kafka's metric does. If the request fails, the snapshot is unchanged.
func (s *snapshot) checkReassignments(ctx context.Context, broker kmsg.Requestor) {
	if s.Quorum.State != nil {
		s.excludeAdding(admin.ReadAdditions(ctx, broker, s.Metadata.Topics.Sorted()...))
	}
}

func (s *snapshot) excludeAdding(additions admin.Additions) {
	s.Reassigning = len(additions)
	if len(additions) > 0 {
		s.Discount(additions)
	}
}
