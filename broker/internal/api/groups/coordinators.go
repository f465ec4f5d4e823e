package groups

import (
	"time"

	"odradek/broker/coordinators"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
)

// groupCoordinatorOptions returns the runtime options of group coordinators.
func (h *Handler) groupCoordinatorOptions() coordinators.Options {
	settings := &h.Node.Groups.Offsets
	return coordinators.Options{
		NewMachine:   h.newGroupMachine,
		Compression:  settings.TopicCompression,
		WriteTimeout: time.Duration(settings.CommitTimeoutMs) * time.Millisecond,
	}
}

// newGroupMachine creates the state machine of a group coordinator.
func (h *Handler) newGroupMachine(c *coordinators.Coordinator) coordinator.Machine {
	return group.New(group.Options{
		Settings:      func() group.Settings { return groupSettings(&h.Node.Groups) },
		Random:        h.memberIDs,
		Topics:        func() group.Topics { return h.topics() },
		ShareSettings: h.shareSettings, StreamsSettings: h.streamsSettings,
		GroupConfig: h.groupConfig, Fits: c.Fits, Trace: h.World.Trace, Log: h.World.Log,
		BatchBytesMax: c.Log.BatchBytesMax, Pace: c.Pace, Hashes: &h.topicHashes,
		Peers: func() []*group.Coordinator { return groupMachines(h) }})
}

// groupMachines returns the state machines of the shard's loaded group coordinators. As a method,
// it would make every importer compile their generic types: see package opaque.
func groupMachines(h *Handler) (machines []*group.Coordinator) {
	for _, c := range h.router.CoordinatorsOf(&h.router.Kinds.Group) {
		if machine, ok := c.Machine().(*group.Coordinator); ok {
			machines = append(machines, machine)
		}
	}
	return machines
}

// CleanupLoop expires offsets and groups every offsets.retention.check.interval.ms. Failures are
// retried in the next pass.
func (h *Handler) CleanupLoop(t *task.Task) {
	for {
		t.Sleep(kafka.Milliseconds(h.Node.Groups.Offsets.RetentionCheckIntervalMs))
		h.router.Expire(t, &h.router.Kinds.Group, h.Node.Groups.Offsets.RetentionMs,
			func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
				return machine.(*group.Coordinator).CleanUp(m)
			})
	}
}
