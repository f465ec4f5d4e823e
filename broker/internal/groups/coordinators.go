package groups

import (
	"time"

	"odradek/broker/coordinators"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// groupCoordinatorOptions say how group coordinators are run.
func (s *Handler) groupCoordinatorOptions() coordinators.Options {
	settings := &s.Node.Groups.Offsets
	return coordinators.Options{
		NewMachine:   s.newGroupMachine,
		Compression:  settings.TopicCompression,
		WriteTimeout: time.Duration(settings.CommitTimeoutMs) * time.Millisecond,
	}
}

// newGroupMachine makes the machine of a coordinator of groups.
func (s *Handler) newGroupMachine(c *coordinators.Coordinator) coordinator.Machine {
	return group.New(group.Options{
		Settings:    func() group.Settings { return groupSettings(&s.Node.Groups) },
		Random:      s.memberIDs,
		Topics:      func() group.Topics { return groupTopics{s.Image, s.topicVersions} },
		GroupConfig: s.groupConfig, Fits: c.Fits, Trace: s.World.Trace, Log: s.World.Log,
		BatchBytesMax: c.Log.BatchBytesMax})
}

// CleanupLoop lets go of offsets and groups whose time has passed, every
// offsets.retention.check.interval.ms. What can't be done now is left to the next time.
func (s *Handler) CleanupLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(s.Node.Groups.Offsets.RetentionCheckIntervalMs))
		for _, c := range s.router.CoordinatorsOf(&s.router.Kinds.Group) {
			_ = c.Ask(t, func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
				return machine.(*group.Coordinator).CleanUp(m)
			})
		}
	}
}

// TopicsDeleted has all group coordinators of the shard forget the offsets of topics that are no
// more. A crash before they have is made up for by the retention of offsets.
func (s *Handler) TopicsDeleted(names []string) {
	if len(names) == 0 {
		return
	}
	for _, c := range s.router.CoordinatorsOf(&s.router.Kinds.Group) {
		s.World.Loop.Spawn("forget offsets of deleted topics", func(t *task.Task) {
			for c.AwaitLoaded(t) {
				deleted := group.Deletion{Topics: names}
				_ = c.Ask(t, func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
					return machine.(*group.Coordinator).TopicsDeleted(m, &deleted)
				})
				if c.Refusal() == kafka.None {
					return // else it is being loaded, and may not have written all
				}
			}
		})
	}
}
