package healing

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// MarkPlanned marks reassignments that the planner has chosen. Unlike an operator's own, they do
// not pin their partitions, and may keep replicas on cordoned and unregistered brokers.
func MarkPlanned(q *kmsg.AlterPartitionAssignmentsRequest) {
	q.UnknownTags.Set(wiretag.Planned, nil)
}

// IsPlanned reports whether MarkPlanned was called for a request.
func IsPlanned(q *kmsg.AlterPartitionAssignmentsRequest) bool {
	_, present := wiretag.Read(&q.UnknownTags, wiretag.Planned)
	return present
}

// MarkUnpin makes a request unpin all partitions of its topics, or of all topics if it lists none.
// The request must list no partitions. Unknown topics are ignored.
func MarkUnpin(q *kmsg.AlterPartitionAssignmentsRequest) { q.UnknownTags.Set(wiretag.Unpin, nil) }

// IsUnpin reports whether MarkUnpin was called for a request.
func IsUnpin(q *kmsg.AlterPartitionAssignmentsRequest) bool {
	_, present := wiretag.Read(&q.UnknownTags, wiretag.Unpin)
	return present
}

// WriteUnpinned adds the number of unpinned partitions to a response.
func WriteUnpinned(r *kmsg.AlterPartitionAssignmentsResponse, count int) {
	r.UnknownTags.Set(wiretag.Unpin, binary.AppendUvarint(nil, uint64(count)))
}

// ReadUnpinned returns the number of unpinned partitions. ok is false if the controller has no
// healer.
func ReadUnpinned(r *kmsg.AlterPartitionAssignmentsResponse) (count int, ok bool) {
	encoded, _ := wiretag.Read(&r.UnknownTags, wiretag.Unpin)
	value, length := binary.Uvarint(encoded)
	return int(value), length > 0
}
