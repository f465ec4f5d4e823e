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

// The states. A task is restoring, running or a standby.
const (
	StateStarting    State = "starting"    // waiting for brokers, topics or the first assignment
	StateRebalancing State = "rebalancing" // waiting for a later assignment
	StateRestoring   State = "restoring"   // an active task is restoring; other tasks keep running
	StateRunning     State = "running"     // processing or waiting for input
	StateStandby     State = "standby"     // following the changelogs of another member's task
	StateStopped     State = "stopped"     // Run has returned
)

// Metrics is a snapshot of one instance. Counters start at 0 with the App, and count a record when
// it has been committed.
type Metrics struct {
	State State

	Processed    int64 // records read from source and repartition topics, including failed ones
	Produced     int64 // records written to output, repartition and dead-letter topics
	Skipped      int64 // failures that the error policy skipped
	DeadLettered int64 // failures written to the dead-letter topic
	Late         int64 // records dropped because their window had closed
	Dropped      int64 // records dropped because of a null key or value
	Expired      int64 // store writes that had already outlived the store's TTL
	Retries      int64 // repetitions after transient errors
	Restored     int64 // records applied to restoring tasks, standbys and global tables

	Commits       int64         // successful commits
	CommitTime    time.Duration // their total duration
	FailedCommits int64         // commits after which the tasks restarted from committed state
	Rebalances    int64         // assignments received, summed over the threads

	// GlobalLag is the number of offsets that the global tables have yet to apply.
	GlobalLag int64
	// Tasks is sorted by subtopology and partition.
	Tasks []TaskMetrics
}

// TaskMetrics describes a task: one partition of one subtopology of [Topology.String].
type TaskMetrics struct {
	Subtopology int
	Partition   int32
	State       State
	// Lag is the number of input offsets that a running task has yet to process. For any other task,
	// it is the number of changelog offsets that remain to be restored.
	Lag int64
	// StreamTime is zero unless the task is running and has seen a record.
	StreamTime time.Time
}

// Metrics returns the current metrics.
func (a *App) Metrics() Metrics {
	var m Metrics
	var starting, rebalancing bool
	for v := range a.views {
		m.add(v)
		starting = starting || v.Rebalances == 0 || v.Partitions() == nil
		rebalancing = rebalancing || !v.Assigned
	}
	slices.SortFunc(m.Tasks, func(a, b TaskMetrics) int {
		return cmp.Or(a.Subtopology-b.Subtopology, int(a.Partition-b.Partition))
	})
	switch {
	case a.stopped.Load():
		m.State = StateStopped
	case starting:
		m.State = StateStarting
	case rebalancing:
		m.State = StateRebalancing
	case slices.ContainsFunc(m.Tasks, func(t TaskMetrics) bool { return t.State == StateRestoring }):
		m.State = StateRestoring
	default:
		m.State = StateRunning
	}
	return m
}

func (m *Metrics) add(v *engine.View) {
	m.Processed += v.Processed
	m.Produced += v.Produced
	m.Skipped += v.Skipped
	m.DeadLettered += v.DeadLettered
	m.Late += v.Late
	m.Dropped += v.Dropped
	m.Expired += v.Expired
	m.Retries += v.Retries
	m.Restored += v.Restored
	m.Commits += v.Commits
	m.CommitTime += v.CommitTime
	m.FailedCommits += v.FailedCommits
	m.Rebalances += v.Rebalances
	m.GlobalLag = max(m.GlobalLag, v.GlobalLag)
	for _, s := range v.Tasks {
		t := TaskMetrics{
			Subtopology: s.ID.Subtopology, Partition: s.ID.Partition, State: StateStandby, Lag: s.Lag}
		if s.Running {
			t.State = StateRunning
		} else if s.Active {
			t.State = StateRestoring
		}
		if s.StreamTime != task.NoTime {
			t.StreamTime = time.UnixMilli(s.StreamTime)
		}
		m.Tasks = append(m.Tasks, t)
	}
}
