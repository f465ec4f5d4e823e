package group

import (
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deleteGroups handles a DeleteGroups, which deletes empty groups and their offsets. A duplicate
// group ID gets one result. The offset tombstones may need several batches, and all group
// tombstones go in the last one.
func (c *Coordinator) deleteGroups(s *Step, q *kmsg.DeleteGroupsRequest) {
	response := kmsg.NewPtrDeleteGroupsResponse()
	response.Version = q.Version
	seen := make(map[string]bool, len(q.Groups))
	room := c.room(s.Decision)
	var tombstones []record.Record
	for _, id := range q.Groups {
		if seen[id] {
			continue
		}
		seen[id] = true
		code := c.mayDelete(id)
		if code == kafka.None {
			if !c.offsets.Forget(id, room, s.Decision) {
				s.Decision.Continues = true
				return
			}
			tombstones = append(tombstones, c.group(id).Tombstones()...)
		}
		group := kmsg.NewDeleteGroupsResponseGroup()
		group.Group, group.ErrorCode = id, int16(code)
		response.Groups = append(response.Groups, group)
	}
	s.Decision.Write(tombstones...)
	s.respond(response)
}

// mayDelete checks that a group exists and can be deleted.
func (c *Coordinator) mayDelete(id string) kafka.ErrorCode {
	g := c.group(id)
	if g == nil {
		return kafka.ErrGroupIDNotFound
	}
	return g.MayDelete()
}
