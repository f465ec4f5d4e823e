package group

import (
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deleteGroups decides on a DeleteGroups: groups without members go, with their offsets.
// One that is named twice is answered once. A group may have more offsets than can be
// forgotten in one batch: they go first, and the groups themselves all in the last.
func (c *Coordinator) deleteGroups(s *Step, q *kmsg.DeleteGroupsRequest) {
	answer := kmsg.NewPtrDeleteGroupsResponse()
	answer.Version = q.Version
	seen := make(map[string]bool, len(q.Groups))
	room := c.room(s.Decision)
	var gone []record.Record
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
			gone = append(gone, c.group(id).Tombstones()...)
		}
		group := kmsg.NewDeleteGroupsResponseGroup()
		group.Group, group.ErrorCode = id, int16(code)
		answer.Groups = append(answer.Groups, group)
	}
	s.Decision.Write(gone...)
	s.answer(answer)
}

// mayDelete checks that a group exists and can be deleted.
func (c *Coordinator) mayDelete(id string) kafka.ErrorCode {
	g := c.group(id)
	if g == nil {
		return kafka.ErrGroupIDNotFound
	}
	return g.MayDelete()
}
