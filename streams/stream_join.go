package streams

import (
	"time"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/window"
)

// JoinWindows defines which records of two streams match: a left record at time t matches the
// right records with its key in [t-Before, t+After]. Durations are whole milliseconds. Before or
// After may be negative, if their sum is not.
type JoinWindows struct {
	Before, After time.Duration
	// Grace is how much longer records wait for partners that arrive out of order. A record is
	// kept until its own stream has advanced by Before + After + Grace, and at least until its own
	// stream has passed the record's window plus Grace.
	//
	// [Run] refuses a new join without it, and continues a deployed one with 0. To choose 0, set
	// [NoGrace].
	Grace time.Duration
}

// Join emits combine(l, r) for each pair of matching records, with the later of their times. It
// drops records with a null key or value; see [Stream]. The streams must be co-partitioned.
//
// Both streams are kept in the named store. A stream whose key may have changed is repartitioned
// under the name <name>-left or <name>-right.
func Join[K, L, R, V any](
	left *Stream[K, L], right *Stream[K, R], name string, windows JoinWindows, combine func(L, R) V,
) *Stream[K, V] {
	left.topology.requireFunc("Join", combine != nil)
	return joinStreams("Join", left, right, name, windows, [2]bool{},
		func(l *L, r *R) V { return combine(*l, *r) })
}

// LeftJoin is [Join], and also emits combine(l, nil) for each left record without a partner.
//
// That result has the record's time. It is emitted at once if the key is null. Otherwise it waits
// until the join's input has passed the window and its grace.
// As in Kafka Streams, these results are emitted in batches, which can double the wait, and only a
// record that has a key, a value and the latest time is sure to emit one. See also
// [Windows.EmitOnClose] for input that is filtered out, and [Topology.AdvanceWhenIdle].
func LeftJoin[K, L, R, V any](
	left *Stream[K, L], right *Stream[K, R], name string, windows JoinWindows,
	combine func(L, *R) V,
) *Stream[K, V] {
	left.topology.requireFunc("LeftJoin", combine != nil)
	return joinStreams("LeftJoin", left, right, name, windows, [2]bool{window.Left: true},
		func(l *L, r *R) V { return combine(*l, clonePointer(r)) })
}

// OuterJoin is [LeftJoin], and also emits combine(nil, r) for each right record without a partner.
func OuterJoin[K, L, R, V any](
	left *Stream[K, L], right *Stream[K, R], name string, windows JoinWindows,
	combine func(*L, *R) V,
) *Stream[K, V] {
	left.topology.requireFunc("OuterJoin", combine != nil)
	return joinStreams("OuterJoin", left, right, name, windows, [2]bool{true, true},
		func(l *L, r *R) V { return combine(clonePointer(l), clonePointer(r)) })
}

func joinStreams[K, L, R, V any](
	step string, left *Stream[K, L], right *Stream[K, R], name string, w JoinWindows,
	outer [2]bool, combine func(*L, *R) V,
) *Stream[K, V] {
	t := left.topology
	spec := window.JoinSpec{Outer: outer, Grace: t.graceMillis(step, "Grace", w.Grace)}
	spec.Reach[window.Right] = t.windowMillis(step, "Before", w.Before, -w.After)
	spec.Reach[window.Left] = t.windowMillis(step, "After", w.After, w.After)
	left = left.joinInput(step, name+"-left", outer[window.Left])
	right = right.joinInput(step, name+"-right", outer[window.Right])
	format := spec.Format(left.codecs.Key, left.codecs.Value, right.codecs.Value)
	join := window.TypedJoin[K, L, R, V]{
		Spec: spec, Store: t.builder.AddStore(graph.Store{Name: name, Format: format}),
		Left: left.codecs, Right: right.codecs.Value, Combine: combine,
	}
	if w.Grace == 0 {
		join.Store.LacksGrace(step, "set JoinWindows.Grace", "streams.NoGrace")
	}
	lefts, rights := flow.Copartitioned(
		flow.KeyedRecords(left.port, left.codecs.Key), flow.KeyedRecords(right.port, right.codecs.Key))
	out := flow.Join(lefts, rights, step, join.Open, join.Store)
	out.Node.Closes = outer[window.Left]
	return derive(left, out, false)
}

// joinInput returns the stream partitioned by key, and checks that it can be stored.
func (s *Stream[K, V]) joinInput(step, name string, outer bool) *Stream[K, V] {
	if !s.rekeyed {
		requireCodec(s.topology, step, "key", s.codecs.Key)
		requireCodec(s.topology, step, "value", s.codecs.Value)
	}
	return s.partitioned(step, name, !outer)
}

// clonePointer returns a pointer to a copy of *p, which a callback may keep, or nil if p is nil.
func clonePointer[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}
