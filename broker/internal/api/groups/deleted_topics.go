package groups

import (
	"time"

	"odradek/broker/coordinators"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// deletionBackoff is the pause between attempts to write the tombstones of deleted topics.
const deletionBackoff = time.Second

// BeginDeletion marks the names of deleted topics, before any request sees the image that deletes
// them. TopicsDeleted must follow.
func (h *Handler) BeginDeletion(names []string) {
	for _, name := range names {
		h.deleting[name]++
	}
}

// TopicsDeleted removes the offsets of deleted topics from the shard's coordinators. If a crash or
// failover interrupts it, CleanupLoop removes the rest.
func (h *Handler) TopicsDeleted(names []string) {
	if len(names) == 0 {
		return
	}
	all := h.router.CoordinatorsOf(&h.router.Kinds.Group)
	running := len(all)
	if running == 0 {
		h.endDeletion(names)
	}
	for _, c := range all {
		h.World.Loop.Spawn("forget offsets of deleted topics", func(t *task.Task) {
			deleteOffsetsOf(t, c, names)
			running--
			if running == 0 {
				h.endDeletion(names)
			}
		})
	}
}

func (h *Handler) endDeletion(names []string) {
	for _, name := range names {
		h.deleting[name]--
		if h.deleting[name] == 0 {
			delete(h.deleting, name)
		}
	}
}

// deleteOffsetsOf retries until the tombstones are written or the coordinator has ended.
func deleteOffsetsOf(t *task.Task, c *coordinators.Coordinator, topics []string) {
	for c.AwaitLoaded(t) {
		deleted := group.Deletion{Topics: topics}
		code := c.Execute(t,
			func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
				return machine.(*group.Coordinator).TopicsDeleted(m, &deleted)
			})
		if c.Rejection() != kafka.None {
			continue // the coordinator is reloading
		}
		if code == kafka.None && !deleted.Waits {
			return
		}
		t.Sleep(deletionBackoff)
	}
}
