package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type rule struct{ name, expected string }

var (
	singleOwner = rule{"SG-SingleOwner",
		"Among members that are not fenced, a task has one active copy and one copy per process."}
	complete     = rule{"SG-Complete", "A stable group runs every task and its standbys."}
	fencedCommit = rule{"SG-FencedCommit", "A former member cannot commit offsets."}
	topicsFirst  = rule{"SG-TopicsFirst", "No task is assigned while topics are missing."}
	epochs       = rule{"SG-Epochs", "An empty group's assignment epoch is its group epoch."}
	rejoins      = rule{"SG-Rejoin", "A member can always join with epoch 0."}
	converges    = rule{"SG-Converges", "Without faults, the group converges on its live members."}
	durable      = rule{"SG-Durable", "A streams group survives restarts and compaction."}
	faithful     = rule{"SG-Description", "A topology description is returned as a member sent it."}
)

func (c *caller) violates(r rule, format string, arguments ...any) {
	c.Run.Violation(r.name, r.expected, c.Name, format, arguments...)
}

// conflict records that two members ran copies of a task that must not exist at the same time: both
// active, or both in one process. At least one of the members must have been fenced by then.
type conflict struct {
	task taskCopy
	// survivor is the member that has committed an offset since the conflict, or "".
	survivor string
}

// checkNewTask checks a task that the thread is about to start. The task's topics must exist. If
// another thread runs a conflicting copy, both threads record the conflict.
func (m *thread) checkNewTask(c taskCopy, r *kmsg.StreamsGroupHeartbeatResponse) {
	const missingSource, missingInternal = 1, 3
	missing := slices.ContainsFunc(r.Status, func(s kmsg.StreamsGroupHeartbeatResponseStatus) bool {
		return s.StatusCode == missingSource || s.StatusCode == missingInternal
	})
	// A task that arrives with a missing-topics status is legal after a rejoin or a lost response: it
	// may have been assigned before the topic went missing.
	if !m.shared.sourceRequested || missing && m.epoch > 0 && len(m.inDoubt) == 0 {
		m.violates(topicsFirst, "%s gets %+v with status %v", m.id, c, r.Status)
	}
	for _, other := range m.shared.threads {
		for _, held := range other.running {
			if c.excludes(held, m.process == other.process) && !other.mayHaveRevoked(held) &&
				!m.mayHaveRevoked(c) {
				both := &conflict{task: c}
				m.conflicts = append(m.conflicts, both)
				other.conflicts = append(other.conflicts, both)
				m.Run.Sometimes("a fenced streams member still runs a reassigned task", true)
			}
		}
	}
}

// mayHaveRevoked reports whether a delayed heartbeat could report to the coordinator that the
// thread does not own a task. Heartbeats have no sequence numbers, so the coordinator treats that
// as a revocation.
func (m *thread) mayHaveRevoked(c taskCopy) bool {
	return slices.ContainsFunc(m.inDoubt, func(q *kmsg.StreamsGroupHeartbeatRequest) bool {
		return q.ActiveTasks != nil && !slices.Contains(copiesOf(q.ActiveTasks, q.StandbyTasks), c)
	})
}

// survived records that the thread has committed after the given conflicts, which proves that it
// had not been fenced. It fails the run if the other member of a conflict has committed too.
func (m *thread) survived(conflicts []*conflict) {
	for _, c := range conflicts {
		if c.survivor != "" {
			m.violates(singleOwner, "%s and %s ran %+v at the same time, and both committed afterwards",
				c.survivor, m.id, c.task)
		}
		c.survivor = m.id
	}
}

// checkDescription checks a snapshot of the group, which may come from a deposed coordinator.
func (c *caller) checkDescription(d *description) {
	var copies []taskCopy
	var holders []string
	processes, active := map[string]bool{}, 0
	for _, m := range d.Members {
		processes[m.ProcessID] = true
		for _, one := range assignedTo(m) {
			for i, other := range copies {
				if one.excludes(other, holders[i] == m.ProcessID) {
					c.violates(singleOwner, "%s", summary(d))
				}
			}
			if copies, holders = append(copies, one), append(holders, m.ProcessID); one.active {
				active++
			}
		}
	}
	w := c.shared
	standbys := int(w.StorePartitions) * min(w.Standbys, len(processes)-1)
	if d.State == "Stable" &&
		(active != int(w.SourcePartitions+w.StorePartitions) || len(copies) != active+standbys) {
		c.violates(complete, "%s", summary(d))
	}
	if d.State == "Empty" && d.AssignmentEpoch != d.Epoch {
		c.violates(epochs, "%s", summary(d))
	}
}
