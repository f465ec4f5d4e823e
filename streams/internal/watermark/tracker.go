package watermark

import "odradek/client/gateway"

// Snapshot is what one sample has found.
type Snapshot struct {
	Sample Sample
	// Commits has the upstream tasks' last commit in each of their inputs.
	Commits map[gateway.TopicPartition]Commit
	// Ends has the end offsets of the topics that have no Writers.
	Ends map[gateway.TopicPartition]int64
	// Writers describes the writers of each ordered topic.
	Writers map[string][]Writer
}

// Commit is a committed offset with its watermark.
type Commit struct{ Position, Watermark int64 }

// Writer is a task that writes an ordered topic.
type Writer struct {
	Inputs []gateway.TopicPartition // those whose records reach the topic
	Ends   []int64                  // for each partition, an offset after its committed records
}

// Tracker derives promises from a series of snapshots. It follows chains of topics itself, so a
// task without input need not commit to pass a watermark on.
type Tracker struct {
	snapshot *Snapshot
	inputs   map[gateway.TopicPartition]*Marks
	promises map[string][]Promise // of the writers of each topic, for this snapshot
}

// Update sets the latest snapshot.
func (t *Tracker) Update(s *Snapshot) {
	if t.inputs == nil {
		t.inputs = map[gateway.TopicPartition]*Marks{}
	}
	t.snapshot = s
	t.promises = map[string][]Promise{}
}

// Marks returns the mark of each writer of a partition. Other topics than the ordered ones have one
// mark, at their end.
func (t *Tracker) Marks(p gateway.TopicPartition) []Mark {
	writers, ordered := t.snapshot.Writers[p.Topic]
	if !ordered {
		return []Mark{{t.snapshot.Ends[p], t.promise(Complete)}}
	}
	if t.promises[p.Topic] == nil {
		for _, w := range writers {
			promise := t.promise(Complete)
			for _, input := range w.Inputs {
				promise = weakest(promise, t.unprocessed(input))
			}
			t.promises[p.Topic] = append(t.promises[p.Topic], promise)
		}
	}
	marks := make([]Mark, len(writers))
	for i, w := range writers {
		marks[i] = Mark{w.Ends[p.Partition], t.promises[p.Topic][i]}
	}
	return marks
}

// unprocessed returns the promise for the records that an upstream task has yet to take from p.
func (t *Tracker) unprocessed(p gateway.TopicPartition) Promise {
	all := Mark{Promise: t.promise(Complete)}
	for _, mark := range t.Marks(p) {
		all.End = max(all.End, mark.End)
		all.Promise = weakest(all.Promise, mark.Promise)
	}
	if t.inputs[p] == nil {
		t.inputs[p] = &Marks{}
	}
	t.inputs[p].Add(all)
	commit := t.snapshot.Commits[p]
	return strongest(t.inputs[p].From(commit.Position), t.promise(commit.Watermark))
}

func (t *Tracker) promise(time int64) Promise { return Promise{{t.snapshot.Sample, time}} }
