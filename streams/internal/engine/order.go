package engine

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
	"odradek/streams/internal/watermark"
)

// reorderSharesMax limits the shares into which Config.ReorderBytes is divided, since a small queue
// makes its input fetch the same records many times.
const reorderSharesMax = 64

// taskOrder is a running task's state for time order; see package watermark.
type taskOrder struct {
	committed map[string]task.Resumption // by input; only the watermarks are kept current
	alignment alignment

	// While waitingSince is set, the task has waited for wait without any progress.
	wait         task.Wait
	waitingSince time.Time
	processed    int64
}

// loadOrder takes the lanes' progress from a task's offsets, and the watermarks from their stamps.
func (t *assigned) loadOrder(stamps []manifest.Stamp) {
	t.order = taskOrder{committed: map[string]task.Resumption{}}
	t.order.alignment.from = watermark.None
	for i := range t.offsets {
		o := &t.offsets[i]
		resumed := task.Resumption{Watermark: stamps[i].Watermark(o.Offset)}
		o.Metadata, resumed.Progress = watermark.CutProgress(o.Metadata, o.Topic)
		if o.Offset == gateway.NoOffset {
			resumed = task.Resumption{Watermark: watermark.None}
		}
		t.order.committed[o.Topic] = resumed
	}
}

// stampOrder adds an input's progress to its offset, and its watermark to its stamp.
func (t *assigned) stampOrder(
	in *task.Input, o *gateway.Offset, stamp manifest.Stamp,
) manifest.Stamp {
	if progress := in.Progress(); progress != nil {
		o.Metadata += progress.Encode(o.Topic)
		stamp = stamp.Reordered()
	}
	t.order.committed[o.Topic] = task.Resumption{Watermark: in.Watermark()}
	return stamp.WithWatermark(in.Watermark())
}

// reviewOrder tracks the tasks that wait. Such a task commits its watermarks although it has
// processed nothing, because the task that it waits for may need them.
func (e *Engine) reviewOrder(now time.Time) {
	for _, t := range e.running {
		o := &t.order
		wait, waiting := t.runner.Waiting()
		if !waiting {
			o.waitingSince = time.Time{}
			continue
		}
		processed := t.runner.Counters().Processed
		if !t.waiting() || wait != o.wait || processed != o.processed {
			o.wait = wait
			o.processed = processed
			o.waitingSince = now
		}
		for _, in := range t.runner.Inputs() {
			if in.Watermark() > o.committed[in.Topic].Watermark {
				t.runner.Touch()
			}
		}
	}
}

func (t *assigned) waiting() bool { return !t.order.waitingSince.IsZero() }

// waitingFor describes what a running task waits for, or returns "".
func (e *Engine) waitingFor(t *assigned) string {
	wait := t.order.wait
	if !t.waiting() {
		return ""
	}
	for _, topic := range t.sub.Sources {
		if topic.Name == wait.Topic && wait.Writer >= 0 {
			writer := TaskID{e.writerOf(topic).ID, int32(wait.Writer)}
			return fmt.Sprintf("task %s, which writes topic %s", writer, wait.Topic)
		}
	}
	return "the end of topic " + wait.Topic
}

// writerOf returns the subtopology that writes a repartition topic.
func (e *Engine) writerOf(topic *graph.Topic) *graph.Subtopology {
	all := e.config.Graph.Subtopologies
	return all[slices.IndexFunc(all, func(sub *graph.Subtopology) bool {
		return slices.ContainsFunc(sub.Nodes, func(n *graph.Node) bool { return n.Writes == topic })
	})]
}

// loopAwaitsCommit reports whether the tasks may be waiting for their own output, and have nothing
// else to do. Each round would otherwise take a commit interval.
func (e *Engine) loopAwaitsCommit() bool {
	runnable := func(t *assigned) bool { return t.runner.Runnable() }
	return e.group.ordered && len(e.layout.loops) > 0 && !slices.ContainsFunc(e.running, runnable)
}

// reorderBytes returns the queue size for each input that merges.
func (e *Engine) reorderBytes() int {
	shares := 0
	for _, t := range e.running {
		if t.runner.Merges() {
			shares++
		}
	}
	return e.config.ReorderBytes / min(max(shares, 1), reorderSharesMax)
}

// setOrdered applies the group's verdict on time order.
func (e *Engine) setOrdered(ordered bool) {
	g := e.config.Graph
	matters := slices.ContainsFunc(g.Topics, g.NeedsWatermark)
	switch {
	case e.config.ArrivalOrder:
	case !ordered && matters:
		e.logger.Warn("repartitioned records are processed in arrival order while an instance has " +
			"release 0.4 or Config.ArrivalOrder, so joins can miss rows and records can be late")
	case ordered && !e.group.ordered && len(e.layout.loops) > 0:
		e.logger.Warn("tasks wait for their own output to keep time order, which limits throughput; "+
			"if they lag, call Stream.ArrivalOrder, or see Topology.PreferOrder",
			"topics", strings.Join(e.layout.loops, ", "))
	}
	e.group.ordered = ordered
	for _, t := range e.running {
		t.runner.SetOrdered(ordered)
	}
}

// writersDiffer reports whether a topic that sub reads or writes has other lanes in two layouts.
func writersDiffer(sub *graph.Subtopology, a, b *layout) bool {
	differs := func(t *graph.Topic) bool {
		return a.graph.OrderedWriters(t, a.Partitions) != b.graph.OrderedWriters(t, b.Partitions)
	}
	return slices.ContainsFunc(sub.Nodes,
		func(n *graph.Node) bool { return differs(n.Reads) || differs(n.Writes) })
}
