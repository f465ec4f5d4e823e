package simulation

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/internal/gateway"
	"odradek/sim/testbed"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// replay executes the committed steps sequentially, on a new topology.
type replay struct {
	*run
	graph   *graph.Graph
	tasks   map[engine.TaskID]*replayTask
	globals []replayGlobal
	// unread has the records of each partition that no committed step has processed yet.
	unread testbed.Records
	// unmatched has the records of the current commit that the replay has not produced yet.
	unmatched testbed.Records
	output    testbed.Records // the output of the current step
}

// checkReplay replays the run. If the replay differs from the run, a second replay finds the likely
// cause. If both replays agree, the topology keeps state in a local variable. Otherwise it is
// nondeterministic or uses a package-level variable.
func (r *run) checkReplay() (*replay, *Failure) {
	first := &replay{run: r}
	f := first.check()
	if f != nil && f.Cause == causeVariable {
		if again := (&replay{run: r}).check(); again == nil || *again != *f {
			f.Cause = causeNondeterminism
		}
	}
	return first, f
}

func (r *replay) check() *Failure {
	if err := r.open(); err != nil {
		return failf(ruleOutput, causeNondeterminism, "start the replay: %v", err)
	}
	for _, c := range r.bed.Committed() {
		if f := r.commit(c); f != nil {
			f.Text += fmt.Sprintf("\n  commit:    by %s at %v", c.Process.Name,
				c.At.Round(time.Millisecond))
			return f
		}
	}
	return nil
}

func (r *replay) open() (err error) {
	if r.graph, err = r.Build(); err != nil {
		return err
	}
	r.tasks, r.unread, r.output = map[engine.TaskID]*replayTask{}, testbed.Records{}, testbed.Records{}
	for _, p := range r.partitions {
		r.unread[p] = r.bed.Records(p)
	}
	for range r.graph.Globals {
		r.globals = append(r.globals, replayGlobal{Store: store.NewMemory(store.Options{})})
	}
	for _, sub := range r.graph.Subtopologies {
		for partition := range r.Partitions.Tasks(sub) {
			if err := r.addTask(sub, partition); err != nil {
				return err
			}
		}
	}
	return nil
}

// commit replays and checks one transaction.
func (r *replay) commit(c *testbed.Commit) (f *Failure) {
	r.unmatched = maps.Clone(c.Records)
	events, _ := c.Note.([]event)
	for _, e := range events {
		if e.start != nil {
			f = r.tasks[e.task].checkStart(e.start)
		} else {
			f = r.step(e)
		}
		if f != nil {
			return f
		}
	}
	for _, p := range r.partitions {
		if extra := r.unmatched[p]; len(extra) > 0 && !r.isChangelog(p.Topic) {
			return outputFailure(p, &difference{got: extra}, "")
		}
	}
	for _, sub := range r.graph.Subtopologies {
		for partition := range r.Partitions.Tasks(sub) {
			t := r.tasks[engine.TaskID{Subtopology: sub.ID, Partition: partition}]
			if f := t.commit(c.Records); f != nil {
				return f
			}
		}
	}
	return r.checkOffsets(c.Offsets)
}

func (r *replay) step(e event) *Failure {
	if f := r.consume(e); f != nil {
		return f
	}
	for i, updates := range e.globals {
		r.globals[i].set(updates)
	}
	clear(r.output)
	if err := r.tasks[e.task].Apply(e.step); err != nil {
		return failf(ruleOutput, causeVariable, "a committed step fails in a replay without "+
			"faults: %v%s", err, r.describe(e))
	}
	for _, p := range slices.SortedFunc(maps.Keys(r.output), gateway.TopicPartition.Compare) {
		n := min(len(r.output[p]), len(r.unmatched[p]))
		if d := compare(r.unmatched[p][:n], r.output[p]); d != nil {
			return outputFailure(p, d, r.describe(e))
		}
		r.unmatched[p] = r.unmatched[p][n:]
	}
	return nil
}

// consume checks that a record step takes the next committed record of its partition.
func (r *replay) consume(e event) *Failure {
	if e.step.Kind != task.RecordStep {
		return nil
	}
	p := gateway.TopicPartition{Topic: e.step.Topic, Partition: e.task.Partition}
	got, unread := e.step.Record, r.unread[p]
	isGot := func(r gateway.Record) bool { return r.Offset == got.Offset && testbed.Equal(r, got) }
	problem := "was processed twice"
	switch i := slices.IndexFunc(unread, isGot); {
	case i == 0:
		r.unread[p] = unread[1:]
		return nil
	case i > 0:
		problem = fmt.Sprintf("was processed, but offset %d was skipped", unread[0].Offset)
	case !slices.ContainsFunc(r.bed.Records(p), isGot):
		problem = "was processed, but is not a committed record"
	}
	return failf(ruleExactlyOnce, causeLibrary, "offset %d of %v %s%s", got.Offset, p, problem,
		r.describe(e))
}

// checkOffsets checks that each committed offset is after all processed records, and not after any
// unprocessed record.
func (r *replay) checkOffsets(committed []gateway.Offset) *Failure {
	for _, o := range committed {
		all, unread := r.bed.Records(o.TopicPartition), r.unread[o.TopicPartition]
		if len(unread) > 0 && unread[0].Offset < o.Offset {
			return failf(ruleExactlyOnce, causeLibrary, "offset %d of %v was committed, but offset "+
				"%d was not processed", o.Offset, o.TopicPartition, unread[0].Offset)
		}
		if n := len(all) - len(unread); n > 0 && all[n-1].Offset >= o.Offset {
			return failf(ruleExactlyOnce, causeLibrary, "offset %d of %v was committed, but offset "+
				"%d was already processed", o.Offset, o.TopicPartition, all[n-1].Offset)
		}
	}
	return nil
}

func outputFailure(p gateway.TopicPartition, d *difference, step string) *Failure {
	where := p.String()
	if len(d.got) > 0 {
		where = fmt.Sprintf("offset %d of %v", d.got[0].Offset, p)
	}
	return failf(ruleOutput, causeVariable, "%s differs from a replay without faults%s%s",
		where, d.show("committed", "replay"), step)
}

// describe formats a step for a failure.
func (r *replay) describe(e event) string {
	text := fmt.Sprintf("\n  step:      task %v (restarts: %d), ", e.task, r.tasks[e.task].starts-1)
	switch e.step.Kind {
	case task.RecordStep:
		return text + fmt.Sprintf("offset %d of %s-%d", e.step.Record.Offset, e.step.Topic,
			e.task.Partition) + line("input", e.step.Record)
	case task.TickStep:
		return text + "wall-clock timers"
	case task.IdleStep:
		return text + "idle advance of stream time"
	}
	return text + "flush of coalesced updates"
}
