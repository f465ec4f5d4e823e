package simulation

import (
	"slices"

	"odradek/internal/gateway"
	"odradek/sim/testbed"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/state"
)

// replayTask is a task that lives for the whole replay.
type replayTask struct {
	*task.Task
	id     engine.TaskID
	stores []replayStore
	starts int // how often the simulated task has started so far
}

// replayStore pairs a store of the replay with the contents that the simulated task has committed
// to that store's changelog.
type replayStore struct {
	*store.Store
	spec   *graph.Store
	logged contents
}

func (r *replay) addTask(sub *graph.Subtopology, partition int32) (err error) {
	t := &replayTask{id: engine.TaskID{Subtopology: sub.ID, Partition: partition}}
	for _, spec := range sub.Stores {
		s := store.NewMemory(store.Options{TTLMillis: spec.TTLMillis})
		t.stores = append(t.stores, replayStore{s, spec, contents{}})
	}
	r.tasks[t.id] = t
	t.Task, err = task.New(task.Config{
		Graph: r.graph, Subtopology: sub.ID, Partition: partition, Partitions: r.Partitions,
		Policy: r.Policy, Send: r.output.Add,
		Store: func(spec *graph.Store) *store.Store {
			if spec.Global {
				return r.globals[slices.Index(r.graph.Globals, spec)].Store
			}
			return t.stores[slices.Index(sub.Stores, spec)].Store
		},
	})
	return err
}

func (t *replayTask) changelog(spec *graph.Store) gateway.TopicPartition {
	return gateway.TopicPartition{Topic: spec.Changelog, Partition: t.id.Partition}
}

// horizon returns the lowest timestamp that has not expired.
func (t *replayTask) horizon(spec *graph.Store) int64 {
	if spec.TTLMillis <= 0 {
		return noHorizon
	}
	return t.StreamTime() - spec.TTLMillis + 1
}

// checkStart checks that the simulated task started from the committed state.
func (t *replayTask) checkStart(restored *start) *Failure {
	t.starts++
	for _, s := range t.stores {
		if d := restored.stores[s.spec.Name].compare(s.logged, t.horizon(s.spec)); d != nil {
			return failf(ruleRestore, causeLibrary, "task %v started with store %q different from "+
				"its changelog%s", t.id, s.spec.Name, d.show("store", "changelog"))
		}
	}
	got, want := restored.offsets[0].Metadata, t.Offsets()[0].Metadata
	if t.starts > 1 && got != want {
		return failf(ruleRestore, causeLibrary, "task %v started with the offset metadata %q "+
			"instead of %q", t.id, got, want)
	}
	return nil
}

// commit checks that a transaction's changelog records lead to the replay's state.
func (t *replayTask) commit(written testbed.Records) *Failure {
	for _, s := range t.stores {
		records := written[t.changelog(s.spec)]
		if len(records) == 0 && !s.Dirty() {
			continue
		}
		_ = s.Commit(state.Checkpoint{}) // a memory store cannot fail
		d := s.logged.apply(records).compare(contentsOf(s.Committed()), t.horizon(s.spec))
		if d != nil {
			return failf(ruleState, causeVariable, "store %q of task %v differs from a replay "+
				"without faults%s", s.spec.Name, t.id, d.show("committed", "replay"))
		}
	}
	t.Committed()
	return nil
}

// replayGlobal is a global store of the replay. Instances read the store's topic at their own pace,
// so before each step the replay sets the store to the contents that the step saw.
type replayGlobal struct {
	*store.Store
	applied []store.Record
}

func (g *replayGlobal) set(updates []store.Record) {
	if n := len(g.applied); n > len(updates) || n > 0 && &g.applied[0] != &updates[0] {
		g.applied = nil
		_ = g.Clear() // a memory store cannot fail
	}
	_ = g.Restore(updates[len(g.applied):], state.Checkpoint{}) // a memory store cannot fail
	g.applied = updates
}
