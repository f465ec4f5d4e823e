package streams

import (
	"errors"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Processor is a custom step that turns records of K and V into records of L and W.
//
// All tasks share its functions. Keep state in stores and timers, which survive crashes and move
// with their partition; a plain variable does neither. An error follows the [ErrorPolicy].
type Processor[K, V, L, W any] struct {
	// OnRecord is called for each record, including those with a null key or value.
	OnRecord func(*Context[K, L, W], Record[K, V]) error
	// OnTimer, if set, is called once for each timer that becomes due.
	OnTimer func(*Context[K, L, W], Timer[K]) error
	// OnInit, if set, is called each time a task starts: after its stores are restored and the global
	// tables are loaded, and before any record or timer. A task starts again after a restart, after
	// it has moved, and after an aborted transaction, so a call must allow for the effects of earlier
	// ones. It may do all that OnRecord may, and its effects are committed like those of a record.
	//
	// A [Transient] error is retried. Any other failure, including one of a later step that receives
	// its output, stops the application under every [ErrorPolicy].
	//
	// No call marks the end of a task. Open resources such as clients before [App.Run], share them
	// among the tasks, and close them after it has returned.
	OnInit func(*Context[K, L, W]) error
	// Punctuators lists the periodic timers.
	Punctuators []Punctuator[K, L, W]
	// Stores lists the stores that the functions use, and the tables and global tables that they read.
	Stores []AnyStore
	// KeepsKey declares that output has the key of its input, so later steps need not repartition.
	KeepsKey bool
}

// Timer is a durable request for a call of [Processor].OnTimer.
//
// An event-time timer fires when stream time reaches Time, before the processor receives a record
// of that time or later. Timers of one clock fire in order of time.
type Timer[K any] struct {
	// Key and the optional Name identify the timer within its processor and partition.
	Key  K
	Name string
	Time time.Time
	// WallClock makes Time refer to [Context.Now] instead of stream time. Such a timer fires even
	// without input, but only once the task has read the input that existed at Time. So it is late
	// after downtime, while the task or an upstream one lags, while a producer has an open
	// transaction, and while the brokers are unreachable. It can also be late by
	// Config.CommitInterval, and can miss the input of the last 150 ms.
	// The wait keeps a timer from reporting a silence whose records are merely unread.
	WallClock bool
	// DuringBacklog makes a wall-clock timer fire at Time without that wait, however much input is
	// unread. Set it for a timer that flushes a batch, which would otherwise grow with the backlog.
	// Event-time timers ignore it, since they never wait.
	DuringBacklog bool
}

// Process adds a processor. If it has a [Store], a [Table] or OnTimer and a step may have changed
// the key, the stream is first repartitioned under the processor's name, with the key codec of the
// first table if there is one. Timers are in the store <name>-timers.
func Process[K, V, L, W any](s *Stream[K, V], name string, p Processor[K, V, L, W]) *Stream[L, W] {
	s.topology.requireFunc("Process: OnRecord", p.OnRecord != nil)
	for _, punctuator := range p.Punctuators {
		punctuator.validate(s.topology)
	}
	access := declareStores[K](s.topology, p.Stores)
	if s.rekeyed && len(access.tables) > 0 {
		s = s.WithCodecs(access.tables[0].Codec, nil)
	}
	if len(access.written) > 0 || len(access.tables) > 0 || p.OnTimer != nil {
		s = s.partitioned("Process", name, false)
	}
	var timers *graph.Store
	if p.OnTimer != nil {
		requireCodec(s.topology, "Process", "key", s.codecs.Key)
		format := manifest.Format{Kind: manifest.Timers, Key: flow.CodecName(s.codecs.Key, true)}
		timers = s.topology.builder.AddStore(graph.Store{Name: name + "-timers", Format: format})
		access.written = append(access.written, timers)
	}
	open := func(op *task.Operator, emit func(flow.Record[L, W])) func(flow.Record[K, V]) {
		c := &Context[K, L, W]{
			scope: openScope(op, p.Stores), keys: flow.NewCoder(op, "timer key", s.codecs.Key),
			emit: emit, nullKey: flow.NullOf[L](), nullValue: flow.NullOf[W](),
		}
		c.restamped = op.Restamped(name)
		if timers != nil {
			c.timers = task.NewTimerQueue(op, op.Store(timers), func(t task.Timer) { p.fire(c, t) })
		}
		for _, punctuator := range p.Punctuators {
			punctuator.schedule(c, name)
		}
		if p.OnInit != nil {
			op.OnInit(func() { p.init(c) })
		}
		return func(r flow.Record[K, V]) { p.process(c, r) }
	}
	in := flow.Sharing(s.port, s.codecs.Key, access.written)
	var lookedUp []*graph.Node
	for _, table := range access.tables {
		in = flow.LookingUp(flow.KeyedRecords(in, s.codecs.Key), table)
		lookedUp = append(lookedUp, table.Port.Node)
	}
	out := flow.Then(in, "Process", open, access.written...)
	out.Node.Use(access.read...)
	out.Node.LooksUp = lookedUp
	out.Node.Closes = timers != nil || len(p.Punctuators) > 0
	return derive(s, out, !p.KeepsKey)
}

func (p *Processor[K, V, L, W]) init(c *Context[K, L, W]) {
	c.useStreamTime()
	if err := p.OnInit(c); err != nil {
		c.op.Fail(err)
	}
}

func (p *Processor[K, V, L, W]) process(c *Context[K, L, W], r flow.Record[K, V]) {
	if c.timers != nil {
		c.timers.FireUntil(r.Time)
	}
	c.time, c.headers = r.Time, r.Headers
	if err := p.OnRecord(c, publicRecord(r)); err != nil {
		c.op.Fail(err)
	}
}

func (p *Processor[K, V, L, W]) fire(c *Context[K, L, W], t task.Timer) {
	c.useStreamTime()
	if t.Clock == task.StreamClock {
		c.time = t.Time
	}
	public := Timer[K]{
		Key: c.keys.Decode(t.Key), Name: t.Name, Time: timeOf(t.Time),
		WallClock: t.Clock != task.StreamClock, DuringBacklog: t.Clock == task.PromptClock,
	}
	if err := p.OnTimer(c, public); err != nil {
		c.op.Fail(err)
	}
}

// Context lets a [Processor] emit records with keys of type L and values of type W, set timers with
// keys of type K, and access its stores. It is valid only during the call that received it, on that
// goroutine.
//
// The current time is that of the record or event-time timer. For a wall-clock timer, a punctuator
// and OnInit it is stream time, so that the wall clock does not close windows downstream. Before
// the task's first record that is the Unix epoch, so give a heartbeat its own time with Forward.
//
// If a later step or a codec fails, the methods of Context and [Store] do not return: the call is
// abandoned and the [ErrorPolicy] applies.
type Context[K, L, W any] struct {
	scope
	headers   []gateway.Header
	timers    *task.TimerQueue
	restamped func() // see task.Operator.Restamped
	keys      *flow.Coder[K]
	emit      func(flow.Record[L, W])
	nullKey   flow.Null[L]
	nullValue flow.Null[W]
}

// useStreamTime prepares c for a call without a record.
func (c *Context[K, L, W]) useStreamTime() {
	c.time = max(c.op.StreamTime(), 0)
	c.headers = nil
}

// Emit passes a record with the current time and the input's headers to the next steps.
func (c *Context[K, L, W]) Emit(key L, value W) {
	c.emit(flow.Record[L, W]{
		Key: key, Value: value, Time: c.time, Headers: c.headers,
		NullKey: c.nullKey.Is(key), NullValue: c.nullValue.Is(value),
	})
}

// Forward passes a complete record to the next steps. A zero Time means the current time.
func (c *Context[K, L, W]) Forward(r Record[L, W]) {
	out := flow.Record[L, W]{Time: c.time, Headers: copyHeaders[gateway.Header](r.Headers)}
	if out.NullKey = r.NullKey || c.nullKey.Is(r.Key); !out.NullKey {
		out.Key = r.Key
	}
	if out.NullValue = r.NullValue || c.nullValue.Is(r.Value); !out.NullValue {
		out.Value = r.Value
	}
	if !r.Time.IsZero() {
		out.Time = r.Time.UnixMilli()
		c.op.CheckTime(out.Time)
	}
	if out.Time < c.time {
		c.restamped()
	}
	c.emit(out)
}

// SetTimer adds a timer, replacing any with the same key and name. A timer that is already due
// fires after the current record or, if OnTimer sets it, when its clock next advances.
func (c *Context[K, L, W]) SetTimer(t Timer[K]) {
	queue := c.timerQueue()
	clock := timerClock(t.WallClock, t.DuringBacklog)
	if !t.WallClock && t.Time.UnixMilli() < c.time {
		c.restamped()
	}
	key := c.keys.Encode(t.Key)
	queue.Set(task.Timer{Key: key, Name: t.Name, Clock: clock, Time: t.Time.UnixMilli()})
}

// CancelTimer deletes the timer with this key and name, if there is one.
func (c *Context[K, L, W]) CancelTimer(key K, name string) {
	c.timerQueue().Cancel(c.keys.Encode(key), name)
}

func (c *Context[K, L, W]) timerQueue() *task.TimerQueue {
	if c.timers == nil {
		c.op.Stop(errors.New("the processor uses a timer; set Processor.OnTimer"))
	}
	return c.timers
}

// StreamTime returns the highest event time that the task has reached.
func (c *Context[K, L, W]) StreamTime() time.Time { return timeOf(c.op.StreamTime()) }

// Now returns the wall-clock time. Unlike time.Now, it follows the test driver and the simulator.
func (c *Context[K, L, W]) Now() time.Time { return timeOf(c.op.Step().Now) }

// Source returns the position of the input record that the task is processing, which may be in a
// repartition topic. If there is none, as for a wall-clock timer, topic is "" and offset is -1.
func (c *Context[K, L, W]) Source() (topic string, partition int32, offset int64) {
	if step := c.op.Step(); step.Kind == task.RecordStep {
		return step.Topic, c.op.Partition(), step.Record.Offset
	}
	return "", c.op.Partition(), gateway.NoOffset
}
