package simulation

import (
	"fmt"
	"maps"
	"slices"

	"odradek/client/gateway"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/internal/topics"
	"odradek/streams/state"
)

// replayTask is a task that never crashes or moves. It lives until the simulated task starts with
// another version of the topology or with other topics.
type replayTask struct {
	*task.Task
	id       engine.TaskID
	version  int
	topics   *topics.Set
	revision int64 // the latest deployment that the simulated task knew at a commit
	stores   []replayStore
	starts   int // how often the simulated task has started so far
	replaced bool
}

// replayStore pairs a store of the replay with the contents that the simulated tasks have committed
// to that store's changelog.
type replayStore struct {
	*store.Store
	spec      *graph.Store
	changelog gateway.TopicPartition
	logged    contents
}

// start checks that a simulated task started from the committed state, and continues or replaces
// the task of the replay.
func (r *replay) start(v *replayVersion, id engine.TaskID, restored *start) *Failure {
	if f := r.checkMetadata(id, restored); f != nil {
		return f
	}
	t, set := v.tasks[id], restored.topics
	if t == nil || t.replaced || !maps.Equal(t.topics.Partitions, set.Partitions) ||
		!maps.Equal(t.topics.IDs, set.IDs) {
		var err error
		if t, err = r.newTask(v, id, restored); err != nil {
			return failf(ruleOutput, causeNondeterminism, "start the replay: %v", err)
		} else if f := r.takeOver(t); f != nil {
			return f
		}
		v.tasks[id], r.all = t, append(r.all, t)
	}
	t.starts++
	for _, s := range t.stores {
		if d := restored.stores[s.spec.Name].compare(s.logged, s.Horizon()); d != nil {
			return failf(ruleRestore, causeLibrary, "task %v started with store %q different from "+
				"its changelog%s", t.id, s.spec.Name, d.show("store", "changelog"))
		}
	}
	return nil
}

// checkMetadata checks the offset metadata with which a task started. Until the first commit in a
// recreated topic, a broker may have either none or that of the former topic.
func (r *replay) checkMetadata(id engine.TaskID, restored *start) *Failure {
	for _, o := range restored.offsets {
		want, committed := r.metadata[r.logOf(restored.topics, o.TopicPartition)]
		if former := r.owners[o.TopicPartition]; !committed && former != nil && o.Metadata != "" {
			want = r.metadata[r.logOf(former.topics, o.TopicPartition)]
		}
		if o.Metadata != want {
			return failf(ruleRestore, causeLibrary, "task %v started %v with the offset metadata %q "+
				"instead of %q", id, o.TopicPartition, o.Metadata, want)
		}
	}
	return nil
}

// newTask creates a task with the contents of its changelogs.
func (r *replay) newTask(v *replayVersion, id engine.TaskID, restored *start) (*replayTask, error) {
	t := &replayTask{id: id, version: v.number, topics: restored.topics}
	specs := v.graph.Subtopologies[id.Subtopology].Stores
	for _, spec := range specs {
		l := r.logOf(t.topics, gateway.TopicPartition{Topic: spec.Changelog, Partition: id.Partition})
		if r.logged[l] == nil {
			r.logged[l] = contents{}
		}
		var records []store.Record
		for _, key := range slices.Sorted(maps.Keys(r.logged[l])) {
			e := r.logged[l][key]
			records = append(records, store.Record{Key: e.Key, Value: e.Value, Time: e.Timestamp})
		}
		s := store.NewMemory(store.Options{TTLMillis: spec.TTLMillis})
		_ = s.Restore(records, state.Checkpoint{}) // a memory store cannot fail
		t.stores = append(t.stores, replayStore{s, spec, l.TopicPartition, r.logged[l]})
	}
	var err error
	t.Task, err = task.New(task.Config{
		Graph: v.graph, Subtopology: id.Subtopology, Partition: id.Partition, TopicIDs: t.topics.IDs,
		Partitions: t.topics.Partitions, Offsets: restored.offsets, Policy: r.Policy, Send: r.output.Add,
		Store: func(spec *graph.Store) *store.Store {
			if spec.Global {
				return v.globals[slices.Index(v.graph.Globals, spec)].Store
			}
			return t.stores[slices.Index(specs, spec)].Store
		},
	})
	return t, err
}

// takeOver makes t the owner of its inputs and changelogs. It checks that they do not return from a
// changed subtopology to the former one, unless the application has been rolled back to that.
func (r *replay) takeOver(t *replayTask) *Failure {
	var partitions []gateway.TopicPartition
	for _, in := range t.Inputs() {
		partitions = append(partitions, in.TopicPartition)
	}
	for _, s := range t.stores {
		partitions = append(partitions, s.changelog)
	}
	rolledBack := func(former *replayTask) bool {
		return t.topics.Version.Current && t.topics.Version.Revision >= former.revision
	}
	for _, p := range partitions {
		former := r.owners[p]
		if r.owners[p] = t; former == nil || former == t {
			continue
		}
		switch former.replaced = true; {
		case former.version < t.version:
			r.bed.Reach(eventTaskUpgraded)
		case former.version > t.version && former.hash() != t.hash() && !rolledBack(former):
			return failf(ruleChange, causeLibrary, "%v returned from the upgraded topology to task %v "+
				"of the first one, whose subtopology differs", p, t.id)
		}
	}
	return nil
}

func (t *replayTask) hash() string { return t.topics.Version.Subtopologies[t.id.Subtopology].Hash }

// commitTask checks that a transaction's changelog records lead to the replay's state.
func (r *replay) commitTask(t *replayTask) *Failure {
	for _, o := range t.Offsets() {
		r.metadata[r.logOf(t.topics, o.TopicPartition)] = o.Metadata
	}
	for _, s := range t.stores {
		records := r.unmatched[s.changelog]
		if delete(r.unmatched, s.changelog); len(records) == 0 && !s.Dirty() {
			continue
		}
		_ = s.Commit(state.Checkpoint{}) // a memory store cannot fail
		d := s.logged.apply(records).compare(contentsOf(s.Committed()), s.Horizon())
		if d != nil {
			return failf(ruleState, causeVariable, "store %q of task %v differs from a replay "+
				"without faults%s", s.spec.Name, t.id, d.show("committed", "replay"))
		}
	}
	t.Committed()
	return nil
}

// describe formats a step for a failure.
func (t *replayTask) describe(step task.Step) string {
	text := fmt.Sprintf("\n  step:      task %v (restarts: %d), ", t.id, t.starts-1)
	if t.version > 0 {
		text += "upgraded, "
	}
	switch step.Kind {
	case task.RecordStep:
		return text + fmt.Sprintf("offset %d of %s-%d", step.Record.Offset, step.Topic,
			t.id.Partition) + line("input", step.Record)
	case task.TickStep:
		return text + "wall-clock timers"
	case task.InitStep:
		return text + "initialization of processors"
	case task.ClosingStep:
		return text + "advance to the time of the input"
	case task.IdleStep:
		return text + "idle advance of stream time"
	}
	return text + "flush of coalesced updates"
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
