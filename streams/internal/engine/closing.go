package engine

import (
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// closingInterval is the interval between the samples of a closingCheck. Samples are taken only
// while a window, a join or a timer after a repartition topic has something to emit.
const closingInterval = time.Second

// closingCheck follows the output of one sample of the upstream tasks through the repartition
// topics in between, in rounds like those of timerCheck. See task/closing.go.
type closingCheck struct {
	upstream *task.Upstream // nil before the first round
	ends     []int64        // of the upstream partitions, at the start of the round
	rounds   int            // the number that remain
	pollAt   time.Time
}

// stampClosing adds to an input's stamp what the input time of a closer depends on.
func (e *Engine) stampClosing(t *assigned, in *task.Input, stamp manifest.Stamp) manifest.Stamp {
	g := e.config.Graph
	if topic := topicOf(t.sub.Sources, in.Topic); g.FeedsClosing(topic) && !topic.Repartition {
		stamp = stamp.WithInputTime(in.Time)
	}
	for _, topic := range e.closingOutputs(t.sub) {
		stamp = stamp.WithHeld(topic.Name, t.runner.Held(topic))
	}
	return stamp
}

// loadClosing takes the input times from a task's stamps. It makes the task commit if they lack
// what downstream tasks wait for.
func (e *Engine) loadClosing(t *assigned, stamps []manifest.Stamp) {
	t.inputTimes = map[string]int64{}
	for i, o := range t.offsets {
		t.inputTimes[o.Topic] = stamps[i].InputTime(o.Offset)
		for _, topic := range e.closingOutputs(t.sub) {
			t.unstamped = t.unstamped || stamps[i].Held(topic.Name) == task.NoTime
		}
	}
}

// closingOutputs returns the repartition topics through which sub feeds closers.
func (e *Engine) closingOutputs(sub *graph.Subtopology) (topics []*graph.Topic) {
	for _, n := range sub.Nodes {
		if e.config.Graph.FeedsClosing(n.Writes) && n.Writes.Repartition {
			topics = append(topics, n.Writes)
		}
	}
	return topics
}

// advanceClosers emits what the input time has closed. While the brokers do not answer, the closers
// after repartition topics wait.
func (e *Engine) advanceClosers() error {
	now := e.gateway.Now()
	for _, t := range e.running {
		c := &e.upstream[t.sub.ID].closing
		if now.Before(c.pollAt) || now.Before(e.adminAt) || !t.runner.AwaitsUpstream(task.TimeMax) {
			continue
		}
		err := e.checkClosing(t.sub)
		c.pollAt = e.gateway.Now().Add(closingInterval)
		if gateway.Retriable(err) {
			e.postponeAdmin(now)
		} else if err != nil {
			return err
		}
	}
	for _, t := range e.running {
		if !t.runner.UpdateInputTimes(now.UnixMilli()) {
			continue
		}
		e.txn.begin(e.gateway.Now())
		step, err := t.runner.Close(now.UnixMilli())
		if err := e.observe(t, step, err); err != nil {
			return err
		}
		e.txn.bufferedBytes += t.bufferedBytes()
	}
	return nil
}

// checkClosing continues the closingCheck of sub, and passes a complete one to the tasks.
func (e *Engine) checkClosing(sub *graph.Subtopology) error {
	c := &e.upstream[sub.ID].closing
	topics := e.config.Graph.Upstream(sub)
	partitions := e.partitionsOf(topics)
	// Fetch the committed offsets first, so that the end offsets include the output of the committed
	// work.
	offsets, err := e.gateway.PeekOffsets(e.config.Graph.Application, partitions)
	if err != nil {
		return err
	}
	ends, err := e.gateway.ListOffsets(gateway.HighWatermark, partitions)
	if err != nil {
		return err
	}
	first := c.upstream == nil || len(c.ends) != len(ends)
	if first {
		c.upstream = task.NewUpstream(e.gateway.Now().UnixMilli())
		c.ends = ends
		c.rounds = len(topics) - 1 // at least one topic is the user's
	}
	drained, passed := true, true // the topics in between have been read to ends, and to c.ends
	for i, o := range offsets {
		topic := topicOf(topics, o.Topic)
		progress := e.readClosing(o, ends[i], c.upstream)
		if topic.Repartition {
			drained = drained && !progress.Lags
			passed = passed && progress.Position >= c.ends[i]
		} else if first {
			c.upstream.Add(topic, progress)
		}
	}
	if passed {
		c.ends = ends
		c.rounds--
	}
	if c.rounds > 0 && !drained {
		return nil
	}
	upstream := c.upstream
	c.upstream = nil
	return e.passUpstream(sub, upstream)
}

func topicOf(topics []*graph.Topic, name string) *graph.Topic {
	return topics[slices.IndexFunc(topics, func(t *graph.Topic) bool { return t.Matches(name) })]
}

// readClosing returns the progress of an upstream commit, and adds to u what its task holds back.
// Version 0.5 does not commit that, so it may hold back anything.
func (e *Engine) readClosing(o gateway.Offset, end int64, u *task.Upstream) task.Progress {
	_, stamp := manifest.CutStamp(o.Metadata)
	for _, topic := range e.closingOutputs(e.config.Graph.Reader(o.Topic)) {
		u.Hold(topic, stamp.Held(topic.Name))
	}
	if _, recreated := stamp.Input(e.layout.IDs[o.Topic]); recreated {
		return task.Progress{Time: task.NoTime, Lags: true}
	}
	return task.Progress{Time: stamp.InputTime(o.Offset), Position: o.Offset, Lags: o.Offset < end}
}

// passUpstream passes u to the tasks of sub that it may advance.
func (e *Engine) passUpstream(sub *graph.Subtopology, u *task.Upstream) error {
	var tasks []*assigned
	var inputs []gateway.TopicPartition
	for _, t := range e.running {
		if t.sub == sub && t.runner.AwaitsUpstream(max(u.Highest, t.runner.StreamTime())) {
			tasks = append(tasks, t)
			for _, in := range t.runner.Inputs() {
				inputs = append(inputs, in.TopicPartition)
			}
		}
	}
	if len(tasks) == 0 {
		return nil
	}
	ends, err := e.gateway.ListOffsets(gateway.HighWatermark, inputs)
	if err != nil {
		return err
	}
	for _, t := range tasks {
		n := len(t.runner.Inputs())
		t.runner.SetUpstream(u, ends[:n])
		ends = ends[n:]
	}
	return nil
}
