package task

import (
	"cmp"
	"slices"

	"odradek/streams/internal/graph"
)

// An operator learns the time from the records that reach it. So that dropped records count too, an
// operator that waits for a time, a closer, also follows its input time: the lowest Input.Time
// among the partitions of the user's topics from which its records stem. Three rules keep that from
// making records late:
//
//   - The input time does not exceed the time of a result that an earlier step holds back.
//   - The times of upstream tasks count once the output that preceded them has been processed.
//   - A partition is disregarded only after it has had neither records nor lag for QuietMillis.
//
// A closer moves only if that emits something, so dropped records cause no writes. The step records
// the time, and a replay needs none of this state.

// quietMillisDefault is QuietMillis without idle advances.
const quietMillisDefault = 5000

// QuietMillis returns for how long a partition without input holds the input time back.
func QuietMillis(g *graph.Graph) int64 { return cmp.Or(g.IdleMillis, quietMillisDefault) }

// Progress describes how far a partition of a user's topic has been processed.
type Progress struct {
	Time     int64 // see Input.Time
	Position int64
	Lags     bool
}

// Upstream describes the tasks that feed a subtopology through repartition topics.
type Upstream struct {
	At       int64                       // wall-clock time
	Progress map[*graph.Topic][]Progress // of each partition of the user's topics
	Highest  int64                       // the highest time in Progress
	Held     map[*graph.Topic]int64      // the lowest Task.Held of each repartition topic
}

// NewUpstream returns an empty description.
func NewUpstream(at int64) *Upstream {
	return &Upstream{at, map[*graph.Topic][]Progress{}, NoTime, map[*graph.Topic]int64{}}
}

// Add adds the next partition of a user's topic.
func (u *Upstream) Add(topic *graph.Topic, p Progress) {
	u.Progress[topic] = append(u.Progress[topic], p)
	u.Highest = max(u.Highest, p.Time)
}

// Hold lowers the Held time of a topic.
func (u *Upstream) Hold(topic *graph.Topic, time int64) {
	if held, found := u.Held[topic]; !found || time < held {
		u.Held[topic] = time
	}
}

// closing is the task's state for input time.
type closing struct {
	closers []*closer                       // in topological order
	holders map[*graph.Topic][]func() int64 // the steps before each repartition topic

	// upstream, if set, takes effect when the repartition topics among the inputs have reached ends.
	upstream *Upstream
	ends     []int64
}

type closer struct {
	graph.Origins
	node    int
	due     func(time int64) bool
	advance func(time int64)
	holders []func() int64
	inputs  []*Input // the task's partitions of Origins.Inputs
	time    int64    // the input time of a closer that is not direct, until a step has used it

	// before, if set, is the progress at the wall-clock time since, when the closer began to wait for
	// partitions that may be quiet.
	before []Progress
	since  int64
}

// direct reports whether all records stem from one input of the closer's own task.
func (c *closer) direct() bool { return len(c.inputs) == 1 && len(c.Repartitions) == 0 }

// OnInputTime makes the operator of a node with Closes a closer. Whenever due reports that an input
// time would emit something, the task calls advance in a step of its own.
func (o *Operator) OnInputTime(due func(time int64) bool, advance func(time int64)) {
	o.closer = &closer{node: o.node.ID, due: due, advance: advance, time: NoTime}
}

// Holds declares that the operator can emit records with earlier times than its input has. The
// function returns the lowest such time, NoTime if that is unknown, or Never if there is none.
func (o *Operator) Holds(earliest func() int64) { o.holders = append(o.holders, earliest) }

// Restamped returns a function to call when the named operator gives a record an earlier time than
// that of its cause. The input time then says nothing about its output, and never passes it again.
func (o *Operator) Restamped(name string) func() {
	if !o.task.config.Graph.PrecedesClosing(o.node) {
		return func() {}
	}
	held := o.Durable("time held by "+name, Never)
	o.Holds(func() int64 { return *held })
	return func() { *held = NoTime }
}

// awaitStreamTime makes the operator a closer whose OnStreamTime hooks run, at the input time, once
// that has reached one of the awaited times.
func (o *Operator) awaitStreamTime(awaited *int64) {
	o.awaited = append(o.awaited, awaited)
	due := func(time int64) bool {
		return slices.ContainsFunc(o.awaited, func(at *int64) bool { return time >= *at })
	}
	o.OnInputTime(due, func(time int64) {
		t := o.task
		if time > t.streamTime {
			t.advanceTo(time)
			t.idle.from = max(t.idle.from, t.step.Now) // an idle advance must not add the same period
		}
		t.runHooks(o.hooks.advance)
	})
}

// outputTime is the function of Holds for output that will have stream time. A task without input
// holds nothing back.
func (o *Operator) outputTime() int64 {
	if o.task.streamTime == NoTime {
		return Never
	}
	return o.task.streamTime
}

func (t *Task) openClosing() {
	g := t.config.Graph
	t.closing.holders = map[*graph.Topic][]func() int64{}
	for _, op := range t.operators {
		if topic := op.node.Writes; g.FeedsClosing(topic) && topic.Repartition {
			holders := t.holdersAmong(g.OriginsOf(op.node).Steps)
			t.closing.holders[topic] = append(t.closing.holders[topic], holders...)
		}
		if c := op.closer; c != nil {
			c.Origins = g.OriginsOf(op.node)
			c.holders = t.holdersAmong(c.Steps)
			c.inputs = slices.DeleteFunc(slices.Clone(t.inputs),
				func(in *Input) bool { return !slices.Contains(c.Inputs, in.topic) })
			t.closing.closers = append(t.closing.closers, c)
		}
	}
}

func (t *Task) holdersAmong(steps []*graph.Node) (holders []func() int64) {
	for _, op := range t.operators {
		if slices.Contains(steps, op.node) {
			holders = append(holders, op.holders...)
		}
	}
	return holders
}

func earliestHeld(holders []func() int64) int64 {
	time := int64(Never)
	for _, earliest := range holders {
		time = min(time, earliest())
	}
	return time
}

// Held returns the lowest time of the records that the task holds back from a repartition topic,
// as in Operator.Holds.
func (t *Task) Held(topic *graph.Topic) int64 { return earliestHeld(t.closing.holders[topic]) }

// noteTime sets Time after a record. A task that distrusts times in the future also keeps dropped
// records from closing a window before the wall clock has reached its end.
func (in *Input) noteTime() {
	t := in.task
	in.Time = t.timing.lead.standIn
	if t.config.Graph.AheadMillis > 0 {
		in.Time = min(in.Time, t.step.Now)
	}
}

// TimeProgress describes the input to closers.
func (in *Input) TimeProgress() Progress { return Progress{in.Time, in.Position(), !in.drained()} }

// AwaitsUpstream reports whether a call of SetUpstream with this time might emit something.
func (t *Task) AwaitsUpstream(time int64) bool {
	return t.closing.upstream == nil && slices.ContainsFunc(t.closing.closers,
		func(c *closer) bool { return len(c.Repartitions) > 0 && c.due(time) })
}

// SetUpstream passes the progress of the upstream tasks. The output of that progress precedes ends,
// which has an offset for each of Inputs, unless u holds it back. The task retains both.
func (t *Task) SetUpstream(u *Upstream, ends []int64) {
	t.closing.upstream = u
	t.closing.ends = ends
}

// UpdateInputTimes reports whether Close has work to do. Call it regularly.
func (t *Task) UpdateInputTimes(now int64) bool {
	u := t.takeUpstream()
	for _, c := range t.closing.closers {
		switch {
		case c.direct():
		case len(c.Repartitions) == 0 && !c.due(t.streamTime):
			c.before = nil
		case len(c.Repartitions) == 0:
			c.update(&Upstream{At: now}, QuietMillis(t.config.Graph))
		case u != nil:
			c.update(u, QuietMillis(t.config.Graph))
		}
	}
	t.retry.endWait(now)
	c, _ := t.dueCloser()
	return c != nil && !t.retry.waiting
}

func (t *Task) takeUpstream() *Upstream {
	u := t.closing.upstream
	for i, end := range t.closing.ends {
		if in := t.inputs[i]; in.topic.Repartition && in.Position() < end {
			return nil
		}
	}
	t.SetUpstream(nil, nil)
	return u
}

// update sets c.time.
func (c *closer) update(u *Upstream, quietMillis int64) {
	var all []Progress
	for _, in := range c.inputs {
		all = append(all, in.TimeProgress())
	}
	for _, topic := range c.Upstream {
		all = append(all, u.Progress[topic]...)
	}
	time := highestTime(all)
	if !c.due(time) {
		c.before = nil
		return
	}
	for _, p := range all {
		if p.Time != NoTime || p.Lags {
			time = min(time, p.Time)
		}
	}
	if len(c.before) != len(all) {
		c.before = all
		c.since = u.At
	} else if u.At-c.since >= quietMillis {
		time = max(time, timeWithoutQuiet(c.before, all))
		c.before = nil
	}
	for _, topic := range c.Repartitions {
		time = min(time, u.Held[topic])
	}
	c.time = max(c.time, time)
}

func highestTime(all []Progress) int64 {
	time := int64(NoTime)
	for _, p := range all {
		time = max(time, p.Time)
	}
	return time
}

// timeWithoutQuiet disregards the partitions that have had no input since before, but only up to
// the highest time of before. After an outage, they may merely be the last to resume.
func timeWithoutQuiet(before, all []Progress) int64 {
	time := highestTime(before)
	for i, p := range all {
		if p.Lags || p.Position != before[i].Position {
			time = min(time, p.Time)
		}
	}
	return time
}

// dueCloser returns the first closer that its input time would advance, and that time.
func (t *Task) dueCloser() (*closer, int64) {
	if t.needsInit {
		return nil, NoTime
	}
	for _, c := range t.closing.closers {
		time := c.time
		if c.direct() {
			time = c.inputs[0].Time
		}
		if time != NoTime && c.due(time) {
			time = min(time, earliestHeld(c.holders))
			if c.due(time) {
				return c, time
			}
		}
		c.time = NoTime
	}
	return nil, NoTime
}

// Close advances the first closer that is due, if any. It returns the same results as Process.
func (t *Task) Close(now int64) (*Step, error) {
	c, time := t.dueCloser()
	if c == nil {
		return nil, nil
	}
	t.step = Step{Kind: ClosingStep, Now: now, Node: c.node, StreamTime: time}
	return t.run(nil)
}

func (t *Task) executeClosing() {
	for _, c := range t.closing.closers {
		if c.node == t.step.Node {
			c.advance(t.step.StreamTime)
		}
	}
}
