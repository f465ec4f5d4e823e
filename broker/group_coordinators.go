package broker

import (
	"time"

	"odradek/broker/coordinators"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// groupCoordinatorOptions say how group coordinators are run.
func (s *Shard) groupCoordinatorOptions() coordinators.Options {
	settings := &s.node.Groups.Offsets
	return coordinators.Options{
		NewMachine:   s.newGroupMachine,
		Compression:  settings.TopicCompression,
		WriteTimeout: time.Duration(settings.CommitTimeoutMs) * time.Millisecond,
	}
}

// newGroupMachine makes the machine of a coordinator of groups.
func (s *Shard) newGroupMachine(c *coordinators.Coordinator) coordinator.Machine {
	return group.New(group.Options{
		Settings:    func() group.Settings { return groupSettings(&s.node.Groups) },
		Random:      s.memberIDs,
		Topics:      func() group.Topics { return groupTopics{s.image, s.topicVersions} },
		GroupConfig: s.groupConfig, Fits: c.Fits, Trace: s.world.Trace, Log: s.world.Log,
		BatchBytesMax: c.Log.BatchBytesMax})
}

// groupCleanupLoop lets go of offsets and groups whose time has passed, every
// offsets.retention.check.interval.ms. What can't be done now is left to the next time.
func (s *Shard) groupCleanupLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(s.node.Groups.Offsets.RetentionCheckIntervalMs))
		for _, c := range s.coordinatorsOf(&s.coordinatorTypes.group) {
			_ = c.Ask(t, func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
				return machine.(*group.Coordinator).CleanUp(m)
			})
		}
	}
}

// topicsDeleted has all group coordinators of the shard forget the offsets of topics that are no
// more. A crash before they have is made up for by the retention of offsets.
func (s *Shard) topicsDeleted(names []string) {
	if len(names) == 0 {
		return
	}
	for _, c := range s.coordinatorsOf(&s.coordinatorTypes.group) {
		s.world.Loop.Spawn("forget offsets of deleted topics", func(t *task.Task) {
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
