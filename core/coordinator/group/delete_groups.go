package group

import (
	"odradek/core/coordinator"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deleteGroups handles a DeleteGroups, which deletes empty groups and their offsets. A duplicate
// group ID gets one result. The offset tombstones may need several decisions, and all group
// tombstones go in the last one.
func (c *Coordinator) deleteGroups(s *Step, q *kmsg.DeleteGroupsRequest) {
	if !c.deleteOffsets(s, q.Groups) {
		s.Decision.Continues = true
		return
	}
	response := kmsg.NewPtrDeleteGroupsResponse()
	response.Version = q.Version
	seen := make(map[string]bool, len(q.Groups))
	for _, id := range q.Groups {
		c.options.Pace.Work(1)
		if seen[id] {
			continue
		}
		seen[id] = true
		code := c.mayDelete(id)
		if code == kafka.None {
			s.Decision.Write(c.group(id).Tombstones()...)
		}
		group := kmsg.NewDeleteGroupsResponseGroup()
		group.Group, group.ErrorCode = id, int16(code)
		response.Groups = append(response.Groups, group)
	}
	s.respond(response)
}

// deleteProgress is the index of the group at which a request continues to delete offsets.
type deleteProgress struct {
	ticket coordinator.Ticket
	next   int
}

// deleteOffsets writes tombstones for the offsets of groups that can be deleted, until the batch
// is full. It reports whether it covered all of them.
func (c *Coordinator) deleteOffsets(s *Step, ids []string) (all bool) {
	if c.deleting.ticket != s.Ticket {
		c.deleting = deleteProgress{ticket: s.Ticket}
	}
	capacity := c.capacity(s.Decision)
	seen := map[string]bool{}
	for ; c.deleting.next < len(ids); c.deleting.next++ {
		id := ids[c.deleting.next]
		if !seen[id] && c.mayDelete(id) == kafka.None &&
			!c.offsets.DeleteGroup(id, capacity, s.Decision) {
			return false
		}
		seen[id] = true
		c.options.Pace.Work(1)
	}
	c.deleting = deleteProgress{}
	return true
}

// mayDelete checks that a group exists and can be deleted.
func (c *Coordinator) mayDelete(id string) kafka.ErrorCode {
	g := c.group(id)
	if g == nil {
		return kafka.ErrGroupIDNotFound
	}
	return g.MayDelete()
}
