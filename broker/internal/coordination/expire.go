package coordination

import (
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Expire runs cleanUp on the shard's coordinators of a kind while the clock is trusted, and logs
// the deletions. cleanUp deletes the state that is older than lifetimeMs.
func (r *Router) Expire(t *task.Task, kind *Kind, lifetimeMs int64,
	cleanUp func(coordinator.Machine, coordinator.Moment) coordinator.Decision) {
	for _, c := range r.CoordinatorsOf(kind) {
		deleted := 0
		code := c.Execute(t,
			func(machine coordinator.Machine, m coordinator.Moment) coordinator.Decision {
				if !r.Clock.IsTrusted() {
					return coordinator.Decision{}
				}
				m.SkippedMs += r.Clock.SkippedMs(lifetimeMs)
				d := cleanUp(machine, m)
				for _, record := range d.Records {
					if record.AppendValue(nil) == nil {
						deleted++
					}
				}
				return d
			})
		if deleted > 0 && code == kafka.None {
			r.World.Log.Info("deleted expired coordinator state", "topic", c.Topic,
				"partition", c.Partition, "records", deleted)
		}
	}
}
