package streams

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
	"odradek/core/order"
)

// progress is a member's latest report on its local state. For each task, it has the sum of the
// changelog offsets that the member has applied, and the sum of the changelogs' end offsets. Both
// lists are sorted and immutable.
type progress struct{ offsets, endOffsets []kmsg.TaskOffset }

// recordProgress stores the task offsets of a heartbeat. A null list is unchanged.
func (g *Group) recordProgress(q *kmsg.StreamsGroupHeartbeatRequest) {
	p := g.progress[q.MemberID]
	if q.TaskOffsets != nil {
		p.offsets = sortedOffsets(q.TaskOffsets)
	}
	if q.TaskEndOffsets != nil {
		p.endOffsets = sortedOffsets(q.TaskEndOffsets)
	}
	g.bytes += p.size() - g.progress[q.MemberID].size()
	g.progress[q.MemberID] = p
}

// sortedOffsets returns a copy without unknown tags, which point into the request's buffer.
func sortedOffsets(reported []kmsg.TaskOffset) []kmsg.TaskOffset {
	list := slices.Clone(reported)
	for i := range list {
		list[i].UnknownTags = kmsg.Tags{}
	}
	order.SortStable(list, func(a, b kmsg.TaskOffset) int {
		return topology.TaskOf(a).Compare(topology.TaskOf(b))
	})
	return list
}

// checkOffsets bounds a list of task offsets and rejects duplicates.
func checkOffsets(reported []kmsg.TaskOffset) *Rejection {
	if len(reported) > topology.TasksMax {
		return tooManyTasks()
	}
	seen := map[topology.TaskID]bool{}
	for _, o := range reported {
		switch {
		case len(o.SubtopologyID) > topology.IDBytesMax:
			return unknownSubtopology(o.SubtopologyID)
		case seen[topology.TaskOf(o)]:
			return reject(kafka.ErrInvalidRequest, "Task offsets contain a duplicate entry for "+
				"subtopology %s and partition %d.", o.SubtopologyID, o.Partition)
		}
		seen[topology.TaskOf(o)] = true
	}
	return nil
}
