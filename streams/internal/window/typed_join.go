package window

import (
	"errors"

	"odradek/client/gateway"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

var errJoinedDelete = errors.New("a join of two streams cannot retract its results for a delete " +
	"(null value), even with a Nullable codec, so the table after it would keep the deleted row; " +
	"use JoinTables for rows, or call DropDeletes on the inputs if their records are events")

// TypedJoin describes a join of two typed streams.
type TypedJoin[K, L, R, V any] struct {
	Spec  JoinSpec
	Store *graph.Store
	Left  flow.Codecs[K, L]
	Right flow.Codec[R]
	// Combine computes a result. It must not retain its arguments, one of which may be nil.
	Combine func(*L, *R) V
}

// Open creates the operator of one task, and returns its inputs.
func (d TypedJoin[K, L, R, V]) Open(
	op *task.Operator, emit func(flow.Record[K, V]),
) (func(flow.Record[K, L]), func(flow.Record[K, R])) {
	j := &joiner[K, L, R, V]{op: op, emit: emit, combine: d.Combine, null: flow.NullOf[V]()}
	j.feedsTable = op.Declared().FeedsTable()
	j.keys, j.lefts = d.Left.Coders(op)
	j.rights = flow.NewCoder(op, "value", d.Right)
	j.join = NewJoin(d.Spec, op.Store(d.Store), j)
	j.join.limit = op.Observed
	op.OnIdle(func(time int64) {
		j.headers = nil
		report(op, j.join.Advance(time))
	})
	if d.Spec.Outer[Left] {
		j.join.follow(op, joined, j.join.closes, func(time int64) {
			j.headers = nil
			report(op, j.join.closeUntil(time))
		})
	}
	left := func(r flow.Record[K, L]) {
		j.key, j.nullKey, j.time, j.headers, j.left = r.Key, r.NullKey, r.Time, r.Headers, r.Value
		j.process(Left, j.lefts.EncodeNullable(r.Value, r.NullValue))
	}
	right := func(r flow.Record[K, R]) {
		j.key, j.nullKey, j.time, j.headers, j.right = r.Key, r.NullKey, r.Time, r.Headers, r.Value
		j.process(Right, j.rights.EncodeNullable(r.Value, r.NullValue))
	}
	return left, right
}

// joiner implements Joiner.
type joiner[K, L, R, V any] struct {
	op      *task.Operator
	join    *Join
	emit    func(flow.Record[K, V])
	combine func(*L, *R) V
	null    flow.Null[V]
	keys    *flow.Coder[K]
	lefts   *flow.Coder[L]
	rights  *flow.Coder[R]

	feedsTable bool

	// The current record, and the value of its partner.
	key     K
	nullKey bool
	time    int64
	headers []gateway.Header
	left    L
	right   R
}

func (j *joiner[K, L, R, V]) process(side Side, value []byte) {
	if value == nil && !j.nullKey && j.feedsTable {
		j.op.Stop(errJoinedDelete)
	}
	if value == nil || j.nullKey && !j.join.spec.Outer[side] {
		j.op.CountDropped()
	}
	late, err := j.join.Process(side, j.keys.EncodeNullable(j.key, j.nullKey), value, j.time)
	report(j.op, err)
	if late {
		j.op.CountLate()
	} else {
		j.op.CountOnTime()
	}
}

// Matched implements Joiner.
func (j *joiner[K, L, R, V]) Matched(side Side, other []byte, time int64) {
	if side == Left {
		j.right = j.rights.Decode(other)
	} else {
		j.left = j.lefts.Decode(other)
	}
	j.forward(j.key, false, &j.left, &j.right, time)
}

// Unmatched implements Joiner.
func (j *joiner[K, L, R, V]) Unmatched(side Side) {
	if side == Left {
		j.forward(j.key, j.nullKey, &j.left, nil, j.time)
	} else {
		j.forward(j.key, j.nullKey, nil, &j.right, j.time)
	}
}

// Closed implements Joiner.
func (j *joiner[K, L, R, V]) Closed(side Side, key, value []byte, time int64) {
	j.op.Isolate("unmatched record", key, value, time, func() {
		if side == Left {
			j.forward(j.keys.Decode(key), false, new(j.lefts.Decode(value)), nil, time)
		} else {
			j.forward(j.keys.Decode(key), false, nil, new(j.rights.Decode(value)), time)
		}
	})
}

func (j *joiner[K, L, R, V]) forward(key K, nullKey bool, left *L, right *R, time int64) {
	value := j.combine(left, right)
	j.emit(flow.Record[K, V]{
		Key: key, Value: value, NullKey: nullKey, NullValue: j.null.Is(value),
		Time: time, Headers: j.headers,
	})
}

// report passes the error of a step to the task.
func report(op *task.Operator, err error) {
	if err != nil {
		if errors.Is(err, ErrLayout) {
			op.Stop(err)
		}
		op.Fail(err)
	}
}
