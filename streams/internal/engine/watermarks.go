package engine

import (
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/recovery"
	"odradek/streams/internal/watermark"
)

// The interval between samples is half the time for which a task has waited, within these limits.
const sampleIntervalMin, sampleIntervalMax = 2 * time.Millisecond, 500 * time.Millisecond

// watermarkCheck follows the watermarks upstream of one subtopology.
type watermarkCheck struct {
	layout  *layout // the one that tracker belongs to
	tracker watermark.Tracker
	sample  watermark.Sample
	at      time.Time
}

// sampleAt returns when a waiting task needs the next sample.
func (e *Engine) sampleAt(t *assigned) time.Time {
	c := &e.upstream[t.sub.ID].watermarks
	interval := min(max(c.at.Sub(t.order.waitingSince)/2, sampleIntervalMin), sampleIntervalMax)
	if at := c.at.Add(interval); at.After(e.adminAt) {
		return at
	}
	return e.adminAt
}

// sampleWatermarks updates the watermarks of the subtopologies in which a task waits. While the
// brokers do not answer, the tasks keep waiting.
func (e *Engine) sampleWatermarks() error {
	now := e.gateway.Now()
	for _, t := range e.running {
		if !t.waiting() || now.Before(e.sampleAt(t)) {
			continue
		}
		err := e.updateWatermarks(t.sub)
		e.upstream[t.sub.ID].watermarks.at = e.gateway.Now()
		if gateway.Retriable(err) {
			e.postponeAdmin(now)
			e.logger.warnLimited("tasks are waiting, because the progress of upstream tasks is "+
				"unknown; check the brokers", "error", err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (e *Engine) updateWatermarks(sub *graph.Subtopology) error {
	c := &e.upstream[sub.ID].watermarks
	if c.layout != e.layout {
		c.layout = e.layout
		c.tracker = watermark.Tracker{}
	}
	c.sample++
	snapshot, err := e.takeSnapshot(sub)
	if err != nil {
		return err
	}
	snapshot.Sample = c.sample
	c.tracker.Update(snapshot)
	for _, t := range e.running {
		if t.sub == sub {
			t.runner.AddMarks(c.sample, &c.tracker)
		}
	}
	return nil
}

// takeSnapshot reads the upstream tasks' commits, and the ends of the inputs that sub depends on.
// The ends come last, so that the output of those commits counts as existing at this sample.
func (e *Engine) takeSnapshot(sub *graph.Subtopology) (*watermark.Snapshot, error) {
	s := &watermark.Snapshot{
		Commits: map[gateway.TopicPartition]watermark.Commit{},
		Ends:    map[gateway.TopicPartition]int64{},
		Writers: map[string][]watermark.Writer{},
	}
	ordered, roots := e.dependencies(sub)
	stamps, err := e.readCommits(ordered, s)
	if err != nil {
		return nil, err
	}
	for _, topic := range ordered {
		s.Writers[topic.Name], err = e.describeWriters(topic, stamps)
		if err != nil {
			return nil, err
		}
	}
	partitions := e.partitionsOf(roots)
	ends, err := e.gateway.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil {
		return nil, err
	}
	for i, p := range partitions {
		s.Ends[p] = ends[i]
	}
	return s, nil
}

// dependencies divides the sources of sub, and the topics that feed its ordered ones.
func (e *Engine) dependencies(sub *graph.Subtopology) (ordered, roots []*graph.Topic) {
	g := e.config.Graph
	for pending := slices.Clone(sub.Sources); len(pending) > 0; pending = pending[1:] {
		switch t := pending[0]; {
		case slices.Contains(ordered, t) || slices.Contains(roots, t):
		case g.OrderedWriters(t, e.layout.Partitions) == 0:
			roots = append(roots, t)
		default:
			ordered = append(ordered, t)
			pending = append(pending, g.OrderedFeeders(t)...)
		}
	}
	return ordered, roots
}

// partitionsOf returns the sorted partitions of some topics or patterns.
func (e *Engine) partitionsOf(topics []*graph.Topic) (partitions []gateway.TopicPartition) {
	for _, topic := range topics {
		for _, name := range e.layout.Partitions.Names(topic) {
			partitions = append(partitions, e.layout.All(name)...)
		}
	}
	slices.SortFunc(partitions, gateway.TopicPartition.Compare)
	return slices.Compact(partitions)
}

// readCommits adds the commits of the topics' writers to s, and returns the stamps of those tasks.
func (e *Engine) readCommits(
	topics []*graph.Topic, s *watermark.Snapshot,
) (map[TaskID][]manifest.Stamp, error) {
	var sources []*graph.Topic
	for _, topic := range topics {
		sources = append(sources, e.writerOf(topic).Sources...)
	}
	offsets, err := e.gateway.PeekOffsets(e.config.Graph.Application, e.partitionsOf(sources))
	stamps := map[TaskID][]manifest.Stamp{}
	for _, o := range offsets {
		_, stamp := manifest.CutStamp(o.Metadata)
		commit := watermark.Commit{Position: max(o.Offset, 0), Watermark: stamp.Watermark(o.Offset)}
		if _, recreated := stamp.Input(e.layout.IDs[o.Topic]); recreated {
			commit = watermark.Commit{Watermark: watermark.None}
		}
		s.Commits[o.TopicPartition] = commit
		id := TaskID{e.config.Graph.Reader(o.Topic).ID, o.Partition}
		stamps[id] = append(stamps[id], stamp)
	}
	return stamps, err
}

// describeWriters prefers the end offsets that each writer has committed to the high watermarks,
// which include open transactions, and which a deposed leader can understate.
func (e *Engine) describeWriters(
	topic *graph.Topic, stamps map[TaskID][]manifest.Stamp,
) (writers []watermark.Writer, err error) {
	g := e.config.Graph
	writers = make([]watermark.Writer, g.OrderedWriters(topic, e.layout.Partitions))
	for _, p := range e.partitionsOf(g.OrderedFeeders(topic)) {
		writers[p.Partition].Inputs = append(writers[p.Partition].Inputs, p)
	}
	sub := e.writerOf(topic)
	partitions := e.layout.All(topic.Name)
	var highWatermarks []int64
	for i := range writers {
		facts, _ := recovery.FactsOf(stamps[TaskID{sub.ID, int32(i)}])
		writers[i].Ends = facts.Outputs.EndsOf(topic.Name, e.layout.IDs[topic.Name])
		if len(writers[i].Ends) == len(partitions) {
			continue
		}
		if highWatermarks == nil {
			highWatermarks, err = e.gateway.ListOffsets(gateway.HighWatermark, partitions)
			if err != nil {
				return nil, err
			}
		}
		writers[i].Ends = highWatermarks
	}
	return writers, nil
}
