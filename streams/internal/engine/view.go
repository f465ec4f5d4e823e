package engine

import (
	"slices"
	"time"

	"odradek/client/manifest"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// View is the engine state that other goroutines may read. They must hold Config.Lock or its read
// lock.
type View struct {
	Totals
	// Assigned means that the engine has an assignment and is not rebalancing.
	Assigned bool
	Tasks    []TaskStatus
	// Settled means that queries can rely on Tasks and Owner. It stays set during a rebalance, except
	// while tasks are between two owners.
	Settled bool
	// GlobalLag is the number of offsets that global stores have yet to apply.
	GlobalLag int64
	// UnassignedTasks is the number of the group's tasks that no member can run.
	UnassignedTasks int
	// Stores lists the stores of running tasks and the loaded global stores.
	Stores []ReadableStore
	Stall  Stall
	// LogID identifies the manifest's topic.
	LogID manifest.ID

	layout *layout
	owners []assign.Owner
}

// Totals count committed work since the engine was created. streams.Metrics documents them.
type Totals struct {
	Processed, Produced, Skipped, DeadLettered, Late, Dropped int64
	Expired, Ahead, Retries                                   int64
	Restored, Commits, FailedCommits, Rebalances              int64
	CommitTime                                                time.Duration
}

// TaskStatus describes an assigned task.
type TaskStatus struct {
	ID              TaskID
	Active, Running bool
	Warmup          bool // a replica that is restored in order to take the task over
	// Lag counts input offsets if the task is running, and otherwise changelog offsets.
	Lag        int64
	StreamTime int64
	WaitingFor string
}

// ReadableStore is an up-to-date partition of a store.
type ReadableStore struct {
	store.Committed
	Spec      *graph.Store
	Partition int32
}

// View returns the current view.
func (e *Engine) View() *View { return &e.view }

// Partitions returns the topics' partition counts, or nil if they are not known yet.
func (v *View) Partitions() graph.Partitions {
	if v.layout == nil {
		return nil
	}
	return v.layout.Partitions
}

// Owner returns the address that a task's owner advertises, or "".
func (v *View) Owner(id TaskID) string {
	if v.layout != nil {
		index := slices.Index(v.layout.ids, id)
		for _, owner := range v.owners {
			if slices.Contains(owner.Active, index) {
				return owner.Address
			}
		}
	}
	return ""
}

// publish updates the View. A store must be removed from the View before it is closed, cleared or
// restored.
func (e *Engine) publish() {
	now := e.gateway.Now()
	e.publishAt = now.Add(turnMax)
	e.updateView(now)
	e.config.Published(&e.view)
}

func (e *Engine) updateView(now time.Time) {
	e.config.Lock.Lock()
	defer e.config.Lock.Unlock()
	v := &e.view
	clear(v.Stores)
	*v = View{Totals: e.totals, Tasks: v.Tasks[:0], Stores: v.Stores[:0],
		LogID: e.deployment.logID, layout: e.layout, owners: e.group.owners}
	v.Assigned = e.layout != nil && !e.group.rejoin
	v.Stall = e.predictStall(now, v.Assigned)
	if e.layout == nil {
		return
	}
	v.Settled, v.UnassignedTasks = e.group.settled(), e.unassignedTasks()
	for _, t := range e.tasks {
		v.Tasks = append(v.Tasks, e.status(t))
	}
	for _, t := range e.running {
		for _, s := range t.stores {
			v.Stores = append(v.Stores, ReadableStore{s.Committed(), s.Spec, t.id.Partition})
		}
	}
	for _, g := range e.globals {
		if g.store != nil {
			v.GlobalLag += g.restorer.Lag(g.store)
		}
		if !g.loading() {
			v.Stores = append(v.Stores, ReadableStore{g.store.Committed(), g.spec, 0})
		}
	}
}

func (e *Engine) status(t *assigned) TaskStatus {
	s := TaskStatus{ID: t.id, Active: t.role == active, Warmup: t.role == warmup,
		StreamTime: task.NoTime}
	if t.runner == nil {
		s.Lag = e.restoreLag(t)
		return s
	}
	s.Running, s.StreamTime = true, t.runner.StreamTime()
	s.WaitingFor = e.waitingFor(t)
	for _, in := range t.runner.Inputs() {
		lag, _ := e.input.Lag(in.TopicPartition)
		s.Lag += lag + int64(in.Buffered())
	}
	return s
}

// count adds the work that a task has just committed.
func (s *Totals) count(t *assigned) {
	now, before := t.runner.Counters(), t.counted
	s.Processed += now.Processed - before.Processed
	s.Produced += now.Produced - before.Produced
	s.Skipped += now.Skipped - before.Skipped
	s.DeadLettered += now.DeadLettered - before.DeadLettered
	s.Late += now.Late - before.Late
	s.Dropped += now.Dropped - before.Dropped
	s.Expired += now.Expired - before.Expired
	s.Ahead += now.Ahead - before.Ahead
	s.Retries += now.Retries - before.Retries
	t.counted = now
}

// Subtopology returns the ID of a store's subtopology, or -1 before the topics are ready. The store
// must not be global.
func (v *View) Subtopology(store string) int {
	if v.layout == nil {
		return -1
	}
	_, sub := v.layout.graph.Store(store)
	return sub.ID
}

// Locator returns that of a store, or the zero value before the topics are ready.
func (v *View) Locator(s *graph.Store) flow.Locator {
	if v.layout == nil {
		return flow.Locator{}
	}
	return v.layout.locator(s)
}

func (l *layout) locator(s *graph.Store) flow.Locator {
	return flow.NewLocator(l.graph, l.Partitions, s, l.IDs[s.Changelog])
}
