package window

import (
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/table"
	"odradek/streams/internal/task"
)

// Schema describes the store of an aggregation to typed queries.
type Schema[K, A any] struct {
	Spec   Spec
	Codecs flow.Codecs[K, A]
}

// KeyCodec implements flow.KeySchema.
func (s Schema[K, A]) KeyCodec() flow.Codec[K] { return s.Codecs.Key }

// RecordKey implements flow.KeySchema.
func (s Schema[K, A]) RecordKey(storeKey []byte) []byte { return recordKey(s.Spec.Kind, storeKey) }

// PlacedKey implements flow.KeySchema.
func (s Schema[K, A]) PlacedKey(storeKey []byte) []byte {
	return s.Codecs.PlacedKey(s.RecordKey(storeKey))
}

// Folds are the functions of an aggregation.
type Folds[K, V, A any] struct {
	Add   table.Fold[K, V, A]
	Merge table.Fold[K, A, A] // for sessions
	// Reduces is set if the first value becomes the aggregate, even if it is null.
	Reduces bool
	// Counts is set if no function of the user sees the values.
	Counts bool
}

// TypedAggregation describes the aggregation of a typed stream. W is the windowed key.
type TypedAggregation[K, V, A, W any] struct {
	Schema[K, A]
	Folds[K, V, A]
	KeyCodec flow.Codec[W]
	Wrap     func(K, Window) W
	Unwrap   func(W) (K, Window)
}

// Build adds the operator and the named store. It returns the results and the late records.
func (d *TypedAggregation[K, V, A, W]) Build(
	in *flow.Port[flow.Record[K, V]], step, name string,
) (results table.Table[W, A], late *flow.Port[flow.Record[K, V]]) {
	format := d.Spec.Format(d.Codecs.Key, d.Codecs.Value)
	store := in.Node.Builder.AddStore(graph.Store{Name: name, Schema: d.Schema, Format: format})
	var needs table.Needs
	open := func(op *task.Operator, emit func(table.Change[W, A])) func(flow.Record[K, V]) {
		a := d.newAccumulator(op)
		a.emit, a.oldRows = emit, needs&table.OldRows != 0
		if late.IsConnected() {
			a.emitLate = late.Open(op)
		}
		a.aggregation = NewAggregation(d.Spec, op.Store(store), a)
		a.aggregation.limit = op.Observed
		op.OnIdle(a.advance)
		if d.Spec.EmitOnClose {
			a.aggregation.follow(op, d.Spec.Kind, a.aggregation.closes, a.advance)
		}
		return a.process
	}
	openLookup := func(op *task.Operator) table.Lookup[W, A] {
		a, lookup := d.newAccumulator(op), NewLookup(d.Spec, op.Store(store))
		return func(windowed W) table.Row[A] {
			key, w := d.Unwrap(windowed)
			result := lookup(a.keys.Encode(key), w)
			return a.decode(result.Value, result.Time)
		}
	}
	changes := flow.Then(in, step, open, store)
	changes.Node.Closes = d.Spec.EmitOnClose
	late = flow.NewPort[flow.Record[K, V]](changes.Node)
	results = table.Table[W, A]{
		Port: changes, Stores: []*graph.Store{store},
		Codecs: flow.Codecs[W, A]{Key: d.KeyCodec, Value: d.Codecs.Value},
		Need:   func(more table.Needs) { needs |= more }, OpenLookup: openLookup,
	}
	return results, late
}

// accumulator implements Accumulator.
type accumulator[K, V, A, W any] struct {
	*TypedAggregation[K, V, A, W]
	op          *task.Operator
	aggregation *Aggregation
	emit        func(table.Change[W, A])
	emitLate    func(flow.Record[K, V]) // nil if late records are dropped
	oldRows     bool
	keys        *flow.Coder[K]
	values      *flow.Coder[A]
	null        flow.Null[A]
	nullInput   flow.Null[V]

	record    flow.Record[K, V]
	aggregate table.Row[A]
	finalKey  []byte
}

func (d *TypedAggregation[K, V, A, W]) newAccumulator(op *task.Operator) *accumulator[K, V, A, W] {
	a := &accumulator[K, V, A, W]{TypedAggregation: d, op: op, null: flow.NullOf[A]()}
	a.keys, a.values = d.Codecs.Coders(op)
	if !d.Counts && d.Spec.Kind != Sliding {
		a.nullInput = flow.NullOf[V]() // the user's function decides on nil
	}
	return a
}

func (a *accumulator[K, V, A, W]) process(r flow.Record[K, V]) {
	if r.NullKey || flow.HidesNull(r, a.nullInput) {
		a.op.CountDropped()
		return
	}
	a.record = r
	late, err := a.aggregation.Process(a.keys.Encode(r.Key), r.Time)
	report(a.op, err)
	switch {
	case !late:
		a.op.CountOnTime()
	case a.emitLate == nil:
		a.op.CountLate()
	default:
		a.op.CountLateEmitted()
		a.emitLate(r)
	}
}

func (a *accumulator[K, V, A, W]) advance(time int64) {
	a.record = flow.Record[K, V]{}
	report(a.op, a.aggregation.Advance(time))
}

// Load implements Accumulator.
func (a *accumulator[K, V, A, W]) Load(stored []byte) { a.aggregate = a.decode(stored, 0) }

// Merge implements Accumulator.
func (a *accumulator[K, V, A, W]) Merge(stored []byte) {
	a.set(a.Folds.Merge(a.record.Key, a.values.Decode(stored), a.aggregate))
}

// Add implements Accumulator.
func (a *accumulator[K, V, A, W]) Add() []byte {
	if a.Reduces && a.record.NullValue && !a.aggregate.Present {
		return nil
	}
	a.set(a.Folds.Add(a.record.Key, a.record.Value, a.aggregate))
	return a.values.EncodeNullable(a.aggregate.Value, !a.aggregate.Present)
}

// Emit implements Accumulator.
func (a *accumulator[K, V, A, W]) Emit(w Window, old []byte, time int64) {
	a.aggregate.Time = time
	a.forward(a.record.Key, w, a.aggregate, old)
}

// EmitStored implements Accumulator.
func (a *accumulator[K, V, A, W]) EmitStored(r Result, old []byte) {
	a.forward(a.record.Key, r.Window, a.decode(r.Value, r.Time), old)
}

// EmitFinal implements Accumulator. It isolates a failure from the record that closed the window.
// The dead letter has the windowed key.
func (a *accumulator[K, V, A, W]) EmitFinal(r Result) {
	a.finalKey = r.Append(append(a.finalKey[:0], r.Key...), a.Spec.Kind == Session)
	a.op.Isolate("closed window", a.finalKey, r.Value, r.Time, func() {
		a.forward(a.keys.Decode(r.Key), r.Window, a.decode(r.Value, r.Time), nil)
	})
}

func (a *accumulator[K, V, A, W]) forward(key K, w Window, row table.Row[A], old []byte) {
	change := table.Change[W, A]{Key: a.Wrap(key, w), New: row, Headers: a.record.Headers}
	if a.oldRows {
		change.Old = a.decode(old, row.Time)
	}
	a.emit(change)
}

func (a *accumulator[K, V, A, W]) set(value A) {
	a.aggregate = table.Row[A]{Value: value, Present: !a.null.Is(value)}
}

func (a *accumulator[K, V, A, W]) decode(stored []byte, time int64) table.Row[A] {
	value := a.values.Decode(stored)
	return table.Row[A]{Value: value, Present: stored != nil && !a.null.Is(value), Time: time}
}
