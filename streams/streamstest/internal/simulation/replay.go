package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/sim/testbed"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/internal/watermark"
)

// replay executes the committed steps sequentially, each on a new topology of its version.
type replay struct {
	*run
	written  map[logID][]gateway.Record
	versions []*replayVersion
	all      []*replayTask
	// owners has the latest task of each input and changelog partition.
	owners map[gateway.TopicPartition]*replayTask
	// logged has the contents that have been committed to each changelog, and metadata the offset
	// metadata that the replay would have committed for each input.
	logged   map[logID]contents
	metadata map[logID]string
	inputs   map[logID]*replayInput
	// unmatched has the records of the current commit that the replay has not produced yet.
	unmatched testbed.Records
	output    testbed.Records // the output of the current step
}

// replayVersion is the part of a replay that belongs to one version of the topology.
type replayVersion struct {
	number  int
	graph   *graph.Graph
	tasks   map[engine.TaskID]*replayTask
	globals []replayGlobal
}

// replayInput holds the records that the application must process from one partition.
type replayInput struct {
	records   []gateway.Record // the processed ones come first
	processed int
}

// checkReplay replays the run. If the replay differs from the run, a second replay finds the likely
// cause. If both replays agree, the topology keeps state in a local variable. Otherwise it is
// nondeterministic or uses a package-level variable.
func (r *run) checkReplay(written map[logID][]gateway.Record) (*replay, *Failure) {
	first := &replay{run: r, written: written}
	f := first.check()
	if f != nil && f.Cause == causeVariable {
		if again := (&replay{run: r, written: written}).check(); again == nil || *again != *f {
			f.Cause = causeNondeterminism
		}
	}
	return first, f
}

func (r *replay) check() *Failure {
	if err := r.open(); err != nil {
		return failf(ruleOutput, causeNondeterminism, "start the replay: %v", err)
	}
	newest := 0
	for _, c := range r.bed.Committed() {
		if f := r.commit(c); f != nil {
			f.Text += fmt.Sprintf("\n  commit:    by %s at %v", c.Process.Name,
				c.At.Round(time.Millisecond))
			return f
		}
		if newest = max(newest, c.Process.Version); c.Process.Version < newest {
			r.bed.Reach(eventMixed)
		}
	}
	return nil
}

func (r *replay) open() error {
	r.owners, r.output = map[gateway.TopicPartition]*replayTask{}, testbed.Records{}
	r.logged, r.metadata = map[logID]contents{}, map[logID]string{}
	r.inputs = map[logID]*replayInput{}
	for number, version := range r.Versions {
		g, err := version.Build()
		if err != nil {
			return err
		}
		v := &replayVersion{number: number, graph: g, tasks: map[engine.TaskID]*replayTask{}}
		for _, spec := range g.Globals {
			s := store.NewMemory(store.Options{StartMillis: spec.StartMillis})
			v.globals = append(v.globals, replayGlobal{Store: s})
		}
		r.versions = append(r.versions, v)
	}
	return nil
}

// commit replays and checks one transaction.
func (r *replay) commit(c *testbed.Commit) (f *Failure) {
	r.unmatched = maps.Clone(c.Records)
	v, txn := r.versions[c.Process.Version], c.Note.(*transaction)
	for _, e := range txn.events {
		if e.start != nil {
			f = r.start(v, e.task, e.start)
		} else {
			f = r.step(v, e)
		}
		if f != nil {
			return f
		}
	}
	for _, id := range txn.tasks {
		t := v.tasks[id]
		if t.replaced {
			return failf(ruleChange, causeLibrary, "task %v committed after another version of the "+
				"topology had taken it over", id)
		}
		t.revision = txn.topics.Version.Revision
		if f := r.commitTask(t); f != nil {
			return f
		}
	}
	for _, p := range slices.SortedFunc(maps.Keys(r.unmatched), gateway.TopicPartition.Compare) {
		if extra := r.unmatched[p]; len(extra) > 0 {
			return outputFailure(p, &difference{got: extra}, "")
		}
	}
	return r.checkOffsets(txn, c.Offsets)
}

func (r *replay) step(v *replayVersion, e event) *Failure {
	t := v.tasks[e.task]
	if f := r.consume(t, e.step); f != nil {
		return f
	}
	for i, updates := range e.globals {
		v.globals[i].set(updates)
	}
	clear(r.output)
	if err := t.Apply(e.step); err != nil {
		return failf(ruleOutput, causeVariable, "a committed step fails in a replay without "+
			"faults: %v%s", err, t.describe(e.step))
	}
	for _, p := range slices.SortedFunc(maps.Keys(r.output), gateway.TopicPartition.Compare) {
		n := min(len(r.output[p]), len(r.unmatched[p]))
		if d := compare(r.unmatched[p][:n], r.output[p]); d != nil {
			return outputFailure(p, d, t.describe(e.step))
		}
		r.unmatched[p] = r.unmatched[p][n:]
	}
	return nil
}

// input returns the progress of the replay in a partition.
func (r *replay) input(l logID) *replayInput {
	if r.inputs[l] == nil {
		records := r.bed.RecordsOf(l.TopicPartition, l.id)
		if manifest.IsInternal(r.graph().Application, l.Topic) && r.bed.Topic(l.Topic).ID != l.id {
			// The application has discarded the topic, possibly before the auditor had read it.
			records = slices.SortedFunc(slices.Values(r.written[l]),
				func(a, b gateway.Record) int { return cmp.Compare(a.Offset, b.Offset) })
		}
		for len(records) > 0 && records[0].Offset < r.firstOffsets[l] && r.maySkip(l.Topic, records[0]) {
			records = records[1:]
		}
		r.inputs[l] = &replayInput{records: slices.Clone(records)}
	}
	return r.inputs[l]
}

// maySkip reports whether a record may precede the start position of its topic.
func (r *run) maySkip(topic string, record gateway.Record) bool {
	for _, g := range r.Graphs() {
		for _, t := range g.Topics {
			if t.Repartition || !t.Matches(topic) {
				continue
			}
			start := g.StartPosition(t.Name)
			if start == graph.Latest || start != graph.Earliest && record.Timestamp < start {
				return true
			}
		}
	}
	return false
}

// consume checks that a record step takes the next committed record of its partition, or of
// its writer there.
func (r *replay) consume(t *replayTask, step task.Step) *Failure {
	if step.Kind != task.RecordStep {
		return nil
	}
	p := gateway.TopicPartition{Topic: step.Topic, Partition: t.id.Partition}
	got, in := step.Record, r.input(r.logOf(t.topics, p))
	isGot := func(r gateway.Record) bool {
		watermark.TagOf(p.Topic).Cut(&r)
		return r.Offset == got.Offset && testbed.Equal(r, got)
	}
	problem, unread := "was processed twice", in.records[in.processed:]
	switch i := slices.IndexFunc(unread, isGot); {
	case i >= 0 && mayOvertake(p.Topic, unread[i], unread[:i]):
		taken := unread[i]
		copy(unread[1:], unread[:i])
		unread[0] = taken
		in.processed++
		return nil
	case i > 0:
		problem = fmt.Sprintf("was processed, but offset %d was skipped", unread[0].Offset)
	case !slices.ContainsFunc(in.records, isGot):
		problem = "was processed, but is not a committed record of the topic that the task started with"
	}
	return failf(ruleExactlyOnce, causeLibrary, "offset %d of %v %s%s", got.Offset, p, problem,
		t.describe(step))
}

// mayOvertake reports whether the earlier records are known to have other writers than r.
func mayOvertake(topic string, r gateway.Record, earlier []gateway.Record) bool {
	writer, _ := watermark.TagOf(topic).Cut(&r)
	return !slices.ContainsFunc(earlier, func(e gateway.Record) bool {
		other, _ := watermark.TagOf(topic).Cut(&e)
		return writer < 0 || other < 0 || other == writer
	})
}

// checkOffsets checks that each commit covers all processed records, and no unprocessed record.
func (r *replay) checkOffsets(txn *transaction, committed []gateway.Offset) *Failure {
	for _, o := range committed {
		in := r.input(r.logOf(txn.topics, o.TopicPartition))
		own, _ := manifest.CutStamp(o.Metadata)
		_, progress := watermark.CutProgress(own, o.Topic)
		tag := watermark.TagOf(o.Topic)
		for i, record := range in.records {
			end := o.Offset
			if writer, _ := tag.Cut(&record); writer >= 0 && writer < len(progress) {
				end = progress[writer]
			}
			if i >= in.processed && record.Offset < end {
				return failf(ruleExactlyOnce, causeLibrary, "offset %d of %v was committed, but offset "+
					"%d was not processed", end, o.TopicPartition, record.Offset)
			} else if i < in.processed && record.Offset >= end {
				return failf(ruleExactlyOnce, causeLibrary, "offset %d of %v was committed, but offset "+
					"%d was already processed", end, o.TopicPartition, record.Offset)
			}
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
