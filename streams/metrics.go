package streams

import (
	"cmp"
	"slices"
	"time"

	"odradek/streams/internal/engine"
	"odradek/streams/internal/task"
)

// State is the phase of an instance or of a task.
type State string

// The states. A task is restoring, running, a standby or disconnected.
const (
	StateStarting    State = "starting"    // waiting for brokers, topics or the first assignment
	StateRebalancing State = "rebalancing" // waiting for a later assignment
	StateRestoring   State = "restoring"   // an active task is restoring; other tasks keep running
	StateRunning     State = "running"     // processing or waiting for input
	StateStandby     State = "standby"     // following the changelogs of another member's task
	StateStopped     State = "stopped"     // Run has finished its work

	// StateDisconnected means that the group's coordinator, or the leader of a partition that the
	// instance reads, has been unreachable for 10 seconds. A task is disconnected if it reads such a
	// partition. Before its first assignment, an instance remains in StateStarting instead.
	StateDisconnected State = "disconnected"
	// StateStalled means that a thread has made no progress for 15 seconds: a callback is blocked or
	// keeps returning a [Transient] error, or commits keep failing. It is also the state once a
	// rebalance has outlasted Config.ProcessingTimeout, or a task has waited for 15 seconds plus
	// Config.SessionTimeout for an upstream task that makes no progress. It ends when its cause does.
	StateStalled State = "stalled"
)

// Metrics is a snapshot of one instance. Counters start at 0 with the App, and count a record when
// it has been committed.
type Metrics struct {
	State State
	// NotReadyReason is empty if the instance is ready; see [App.ReadinessHandler].
	NotReadyReason string
	// Unreachable is how long the group's coordinator, or the leader of a partition that the instance
	// reads, has been unreachable. It is 0 if all of them respond.
	Unreachable time.Duration

	Processed    int64 // records read from source and repartition topics, including failed ones
	Produced     int64 // records written to output, repartition and dead-letter topics
	Skipped      int64 // failures that the error policy skipped
	DeadLettered int64 // failures written to the dead-letter topic
	Late         int64 // records whose window had closed, or that predate a table's history
	Dropped      int64 // records dropped because of a null key or value
	Expired      int64 // store writes that had already outlived the store's TTL
	Ahead        int64 // records whose time was too far ahead to advance stream time
	Retries      int64 // repetitions after transient errors, counted before any commit
	Restored     int64 // records applied to restoring tasks, standbys and global tables

	Commits       int64         // successful commits
	CommitTime    time.Duration // their total duration
	FailedCommits int64         // commits after which the tasks restarted from committed state
	Rebalances    int64         // assignments received, summed over the threads

	// GlobalLag is the number of offsets that the global tables have yet to apply.
	GlobalLag int64
	// UnassignedTasks is the number of the application's tasks that no instance can run, because none
	// has the version of the topology that they need.
	UnassignedTasks int
	// Tasks is sorted by subtopology and partition.
	Tasks []TaskMetrics
}

// TaskMetrics describes a task: one partition of one subtopology of [Topology.String].
type TaskMetrics struct {
	Subtopology int
	Partition   int32
	State       State
	// Lag is the number of input offsets that a running task has yet to process. For any other task,
	// it is the number of changelog offsets that remain to be restored. For a disconnected task, it is
	// only the last known value.
	Lag int64
	// StreamTime is zero unless the task is running and has seen a record.
	StreamTime time.Time
	// WaitingFor names the upstream task or the topic that may still have an earlier record than this
	// task's next one. It is empty unless the task is waiting. Short waits are normal.
	WaitingFor string
}

// Metrics returns the current metrics.
func (a *App) Metrics() Metrics {
	h := a.monitor.review()
	m := Metrics{State: StateRunning, NotReadyReason: h.notReady, Unreachable: h.unreachable}
	for i := range a.threads {
		a.threads[i].read(func(v *engine.View) bool {
			m.add(v)
			for _, s := range v.Tasks {
				m.Tasks = append(m.Tasks, taskMetrics(s, a.monitor.isUnreachable(i, v, s)))
			}
			return true
		})
	}
	slices.SortFunc(m.Tasks, func(a, b TaskMetrics) int {
		return cmp.Or(a.Subtopology-b.Subtopology, int(a.Partition-b.Partition))
	})
	// The other states come from the same views as the tasks, so that the two agree.
	if h.state.faulty() || h.stopping {
		m.State = h.state
	}
	return m
}

func (m *Metrics) add(v *engine.View) {
	m.State = earlierPhase(m.State, phaseOf(v))
	m.Processed += v.Processed
	m.Produced += v.Produced
	m.Skipped += v.Skipped
	m.DeadLettered += v.DeadLettered
	m.Late += v.Late
	m.Dropped += v.Dropped
	m.Expired += v.Expired
	m.Ahead += v.Ahead
	m.Retries += v.Retries
	m.Restored += v.Restored
	m.Commits += v.Commits
	m.CommitTime += v.CommitTime
	m.FailedCommits += v.FailedCommits
	m.Rebalances += v.Rebalances
	m.UnassignedTasks = max(m.UnassignedTasks, v.UnassignedTasks)
	m.GlobalLag = max(m.GlobalLag, v.GlobalLag)
}

func taskMetrics(s engine.TaskStatus, unreachable bool) TaskMetrics {
	t := TaskMetrics{
		Subtopology: s.ID.Subtopology, Partition: s.ID.Partition, State: StateStandby, Lag: s.Lag,
		WaitingFor: s.WaitingFor}
	switch {
	case unreachable:
		t.State = StateDisconnected
	case s.Running:
		t.State = StateRunning
	case s.Active:
		t.State = StateRestoring
	}
	if s.StreamTime != task.NoTime {
		t.StreamTime = time.UnixMilli(s.StreamTime)
	}
	return t
}
