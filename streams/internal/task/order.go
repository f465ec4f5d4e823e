package task

import (
	"slices"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/watermark"
)

// order is the task's state for time order across repartition topics; see package watermark.
type order struct {
	tracks bool  // the steps have order times
	writes bool  // it writes an ordered topic
	merges bool  // an input has a merger, so choose selects the records
	waits  bool  // records wait for watermarks
	last   int64 // the order time of the latest record
}

// inputOrder is an input's part of that state.
type inputOrder struct {
	topic    *graph.Topic
	tag      watermark.Tag
	rank     int
	waitsFor []*Input
	writers  int               // see graph.OrderedWriters
	merger   *watermark.Merger // if set, it replaces Input.records
	chosen   int64             // the offset of the record that the next step takes from merger

	clock    int64           // the order time of the latest record; a merger has its own
	marks    watermark.Marks // the sampled ends, if there are no writers
	end      int64           // the offsets before it are known to exist
	arrivals watermark.Arrivals
}

// Resumption is what an input's last commit has besides its offset.
type Resumption struct {
	Watermark int64
	Progress  watermark.Progress
}

// Wait describes the watermark for which a task's next record waits.
type Wait struct {
	Topic     string
	Writer    int // the partition of the upstream task, or -1 if the wait is for a fetch
	Watermark int64
}

// choice is a record at the head of an input or of a lane.
type choice struct {
	in     *Input
	time   int64
	offset int64
	sample watermark.Sample // the record existed at this sample
}

// limit returns the order time below which the records of an input precede c.
func (c choice) limit(in *Input) int64 {
	if in.rank < c.in.rank {
		return c.time + 1
	}
	return c.time
}

func (t *Task) openOrder() {
	if t.synchronous() {
		return
	}
	g := t.config.Graph
	t.order.last = watermark.None
	for _, in := range t.inputs {
		resumed := t.config.Resumptions[in.Topic]
		in.clock = resumed.Watermark
		in.tag = watermark.TagOf(in.Topic)
		in.rank = g.Rank(in.topic)
		in.writers = g.OrderedWriters(in.topic, t.config.Partitions)
		if in.writers > 0 || resumed.Progress != nil {
			in.merger = watermark.NewMerger(in.Topic, in.writers, in.next, resumed.Progress)
			t.order.merges = true
		}
	}
	if !t.order.merges {
		return
	}
	for i, in := range t.inputs {
		if i > 0 && t.inputs[i-1].topic == in.topic { // a pattern can have thousands of inputs
			in.waitsFor = t.inputs[i-1].waitsFor
			continue
		}
		for _, other := range t.inputs {
			if g.WaitsFor(in.topic, other.topic) {
				in.waitsFor = append(in.waitsFor, other)
			}
		}
	}
}

// SetOrdered turns time order across repartition topics on or off. It is initially off.
func (t *Task) SetOrdered(enabled bool) {
	t.order.tracks = false
	t.order.waits = false
	for _, in := range t.inputs {
		if t.config.Graph.NeedsWatermark(in.topic) || t.order.merges {
			t.order.tracks = enabled
		}
		if in.writers > 0 {
			in.merger.SetOrdered(enabled)
			t.order.waits = enabled
		}
	}
	sources := t.config.Graph.Subtopologies[t.config.Subtopology].Sources
	t.order.writes = enabled && slices.ContainsFunc(sources, t.config.Graph.NeedsWatermark)
}

// Merges reports whether the task may queue records to reorder them.
func (t *Task) Merges() bool { return t.order.merges }

// WriterTime returns the order time of the latest record, if the task writes an ordered topic.
func (t *Task) WriterTime() (time int64, writes bool) {
	if !t.order.writes {
		return watermark.None, false
	}
	return t.order.last, true
}

// IsLookedUp reports whether the operator's output reaches the table of a stream-table join.
func (o *Operator) IsLookedUp() bool { return o.task.config.Graph.IsLookedUp(o.node) }

// undecoded reports whether the order time of the input's head is still unknown.
func (in *Input) undecoded() bool { return in.merger == nil && !in.decoded && in.Buffered() > 0 }

// earliest returns the order time and the offset of the head, if they are known.
func (in *Input) earliest() (time, offset int64, found bool) {
	if in.merger == nil {
		return in.orderTime(), in.Position(), in.decoded
	}
	time, offset, found = in.merger.Head()
	if !in.merger.Ordered() && in.task.farAhead(time, in.task.step.Now) {
		time = watermark.None
	}
	return time, offset, found
}

// orderTime returns the order time of the record that was decoded last. A time that is too far
// ahead does not count, since it would delay the records that follow.
func (in *Input) orderTime() int64 {
	if in.place > TimeMax || in.task.farAhead(in.place, in.task.step.Now) {
		return in.clock
	}
	return max(in.clock, in.place)
}

// choose returns the earliest record.
func (t *Task) choose() (c choice) {
	for _, in := range t.inputs {
		time, offset, found := in.earliest()
		if found && (c.in == nil || time < c.limit(in)) {
			c = choice{in, time, offset, in.arrivals.Of(offset)}
		}
	}
	return c
}

// chooseReady returns the earliest record that need not wait. Its input is nil if there is none.
func (t *Task) chooseReady() (best choice) {
	first := t.choose()
	if first.in == nil || first.blocker() == nil {
		return first
	}
	if !t.order.waits {
		return best
	}
	for _, in := range t.inputs {
		consider := func(time, offset int64) {
			if best.in != nil && time >= best.limit(in) {
				return
			}
			c := choice{in, time, offset, in.arrivals.Of(offset)}
			if in == first.in && c.sample >= first.sample {
				return // whatever blocks the first record blocks this one
			}
			if c.blocker() == nil && c.mayOvertake() {
				best = c
			}
		}
		if in.hasLanes() {
			for time, offset := range in.merger.Heads {
				consider(time, offset)
			}
		} else if time, offset, found := in.earliest(); found {
			consider(time, offset)
		}
	}
	return best
}

// hasLanes reports whether the input is being merged by time.
func (in *Input) hasLanes() bool { return in.merger != nil && in.merger.Ordered() }

// mayOvertake reports whether the queued records that precede c all stem from newer input.
func (c choice) mayOvertake() bool {
	return !slices.ContainsFunc(c.in.waitsFor, func(in *Input) bool {
		if in.hasLanes() {
			return in.merger.Holds(c.limit(in), c.sample)
		}
		time, offset, found := in.earliest()
		return found && max(time, in.marks.From(offset).At(c.sample)) < c.limit(in)
	})
}

// blocker returns an input in which a record may yet arrive that precedes the choice, or nil.
func (c choice) blocker() *Input {
	for _, in := range c.in.waitsFor {
		if time, _ := in.unqueued(c.sample); time < c.limit(in) {
			return in
		}
	}
	return nil
}

// unqueued returns the lowest order time with which a record that is not queued yet may become the
// head, and its writer as in Wait.
func (in *Input) unqueued(s watermark.Sample) (time int64, writer int) {
	if in.hasLanes() {
		return in.merger.Watermark(s)
	}
	switch _, _, found := in.earliest(); {
	case found:
		return watermark.Complete, -1
	case !in.drained():
		return watermark.None, -1
	case in.task.order.waits: // the lag may be older than the record that waits
		return in.marks.From(in.next).At(s), -1
	}
	return watermark.Complete, -1
}

// readyToMerge is Ready for a task that merges. Only Process may decode.
func (t *Task) readyToMerge() bool {
	for _, in := range t.inputs {
		if in.undecoded() {
			return true
		}
	}
	return t.chooseReady().in != nil
}

// nextMerged is nextInput for a task that merges.
func (t *Task) nextMerged() (*Input, error) {
	if in, err := t.decodeHeads(); err != nil {
		return in, err
	}
	c := t.chooseReady()
	if c.in != nil && c.in.merger != nil {
		c.in.clock = c.time
		c.in.chosen = c.offset
	}
	return c.in, nil
}

// Waiting reports whether the next record waits for a watermark. The caller then samples the
// offsets, and calls AddMarks.
func (t *Task) Waiting() (w Wait, waiting bool) {
	if !t.order.waits || t.readyToMerge() {
		return w, false
	}
	c := t.choose()
	if c.in == nil {
		return w, false
	}
	blocker := c.blocker()
	w.Topic = blocker.Topic
	w.Watermark, w.Writer = blocker.unqueued(c.sample)
	return w, true
}

// AddMarks takes the result of a sample. Nothing may have been fetched since the sample began.
func (t *Task) AddMarks(s watermark.Sample, tracker *watermark.Tracker) {
	for _, in := range t.inputs {
		marks := tracker.Marks(in.TopicPartition)
		if in.writers > 0 {
			in.merger.AddMarks(marks)
		} else {
			in.marks.Add(marks[0])
		}
		for _, mark := range marks {
			in.end = max(in.end, mark.End)
		}
		_, head, _ := in.earliest()
		in.arrivals.Note(s, in.Position(), head, max(in.end, in.next))
	}
}

// Fetch is what an input needs from its reader.
type Fetch struct {
	Needed bool // it needs more records, however many are queued
	Seek   bool // the next call of Add must start at Offset
	Offset int64
}

// NextFetch is called before each poll. The records that wait for earlier ones take at most about
// twice bytesMax.
func (in *Input) NextFetch(bytesMax int) (f Fetch) {
	if in.merger == nil {
		return f
	}
	in.merger.SetBytesMax(bytesMax)
	// The input confirms its own head even while another is earlier, since its watermark needs that.
	_, head, _ := in.merger.Head()
	f.Offset, f.Needed = in.merger.Seek(max(in.arrivals.Of(head), in.task.choose().sample))
	f.Seek = f.Offset != in.next
	in.next = f.Offset
	return f
}

// Watermark returns the lowest order time that the input has yet to process, or watermark.None if
// that is unknown or of no use.
func (in *Input) Watermark() int64 {
	if !in.task.config.Graph.NeedsWatermark(in.topic) || in.drained() {
		return watermark.None
	}
	time, offset, found := in.earliest()
	switch {
	case found:
		unqueued, _ := in.unqueued(in.arrivals.Of(offset))
		return min(time, unqueued)
	case in.merger == nil:
		return in.clock
	}
	return watermark.None
}

// Progress returns what the input has processed after its Position.
func (in *Input) Progress() watermark.Progress {
	if in.merger == nil {
		return nil
	}
	return in.merger.Progress()
}

// label labels a record for an ordered topic. Output without a record as its cause may have been
// held back, and is then as old as its timestamp.
func (s *Sink) label(r *gateway.Record) {
	step := &s.task.step
	time := step.OrderTime
	if step.Kind != RecordStep && step.Kind != ClosingStep {
		time = min(time, r.Timestamp)
	}
	s.labeller.Label(r, time)
}
