package simulation

import (
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// drainRoundsMax bounds the wait for records that pass from topic to topic. Periodic timers can
// produce them forever.
const drainRoundsMax = 50

// offsets has one offset per partition.
type offsets map[logID]int64

// awaitProcessed waits until the input and all records derived from it are processed and committed.
func (r *run) awaitProcessed() *Failure {
	for range drainRoundsMax {
		// Read the committed offsets first, so that the end offsets include the output of the committed
		// work.
		committed := r.committedOffsets()
		r.bed.Sync()
		ends := r.ends()
		if r.bed.Failed() || r.backlog(committed, ends) == "" {
			break
		}
		if f := r.await(func() string { return r.backlog(r.committedOffsets(), ends) }); f != nil {
			return f
		}
	}
	return nil
}

// awaitClosed waits until the input time has reached the steps that it advances with a delay, so
// that the output does not depend on when the run ends. With idle advances it does anyway.
func (r *run) awaitClosed() *Failure {
	g := r.graph()
	if g.IdleMillis > 0 {
		return nil
	}
	for range g.Closers() {
		commits := len(r.bed.Committed())
		r.bed.World.RunFor(3 * time.Duration(task.QuietMillis(g)) * time.Millisecond)
		if f := r.awaitProcessed(); f != nil || len(r.bed.Committed()) == commits {
			return f
		}
	}
	return nil
}

// await waits until pending, which describes the unmet condition, returns "".
func (r *run) await(pending func() string) *Failure {
	if r.bed.Await(func() bool { return pending() == "" }) || r.bed.Failed() {
		return nil
	}
	return r.stalled(pending())
}

func (r *run) committedOffsets() offsets {
	committed := offsets{}
	for _, c := range r.bed.Committed() {
		for _, o := range c.Offsets {
			committed[r.logOf(c.Note.(*transaction).topics, o.TopicPartition)] = o.Offset
		}
	}
	return committed
}

// ends returns the offsets after the last committed records.
func (r *run) ends() offsets {
	ends := offsets{}
	for _, l := range r.logs() {
		if records := r.bed.Records(l.TopicPartition); len(records) > 0 {
			ends[l] = records[len(records)-1].Offset + 1
		}
	}
	return ends
}

func (r *run) backlog(committed, ends offsets) string {
	for _, l := range r.logs() {
		if committed[l] < ends[l] && r.graph().Reader(l.Topic) != nil {
			return fmt.Sprintf("%v is processed up to offset %d of %d",
				l.TopicPartition, committed[l], ends[l])
		}
	}
	return ""
}

// awaitReplicas waits until each task runs on one instance, and all stores have caught up.
func (r *run) awaitReplicas() *Failure {
	ends := r.ends()
	return r.await(func() string {
		running, tasks := 0, r.countTasks()
		for p := range r.alive {
			view := p.engine.View()
			if !view.Assigned {
				return p.Name + " has no assignment"
			}
			for _, t := range view.Tasks {
				if t.Running {
					running++
				}
			}
			for s, partition := range p.engine.Stores {
				if lag := r.lag(s, partition, ends); lag != "" {
					return fmt.Sprintf("store %q on %s %s", s.Spec.Name, p.Name, lag)
				}
			}
		}
		if running != tasks {
			return fmt.Sprintf("%d tasks are running instead of %d", running, tasks)
		}
		return ""
	})
}

func (r *run) countTasks() (tasks int) {
	counts := graph.Partitions{}
	for _, t := range r.bed.Topics() {
		counts[t.Name] = t.Partitions
	}
	for _, sub := range r.graph().Subtopologies {
		tasks += int(counts.Tasks(sub))
	}
	return tasks
}

// lag describes how a store lags behind its topic, or returns "" if it has caught up.
func (r *run) lag(s *changelog.Store, partition int32, ends offsets) string {
	p := gateway.TopicPartition{Topic: s.Spec.Changelog, Partition: partition}
	if !s.Spec.Global {
		if at, end := s.Checkpoint().Offset, ends[logID{p, r.bed.Topic(p.Topic).ID}]; at < end {
			return fmt.Sprintf("has applied %v up to offset %d of %d", p, at, end)
		}
		return ""
	}
	want := contents{}
	for p.Partition = range r.Partitions[p.Topic] {
		records := r.bed.Records(p)
		if r.isCompactedInput(p.Topic) {
			records = r.input()[p] // the auditor may have missed tombstones
		}
		for _, record := range records {
			if record.Key != nil {
				record = s.Spec.InlineIDs(record)
				record.Key = s.Spec.StoredKey(record.Key)
				want.apply([]gateway.Record{record})
			}
		}
	}
	if d := contentsOf(s.Committed()).compare(want, store.NoHorizon); d != nil {
		return "differs from its topic" + d.show("store", "topic")
	}
	return ""
}

// alive is an iterator over the running processes.
func (r *run) alive(yield func(*process) bool) {
	for _, p := range r.processes {
		if p.Alive() && !yield(p) {
			return
		}
	}
}
