package flow

import (
	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Record is a decoded record that passes between stream operators. A null key or value holds the
// zero value.
type Record[K, V any] struct {
	Key                K
	Value              V
	NullKey, NullValue bool
	Time               int64            // Unix milliseconds
	Headers            []gateway.Header // read-only
}

// WithValue returns r with another value.
func WithValue[K, V, W any](r Record[K, V], value W, null bool) Record[K, W] {
	return Record[K, W]{r.Key, value, r.NullKey, null, r.Time, r.Headers}
}

// WithKey returns r with another key.
func WithKey[K, V, L any](r Record[K, V], key L, null bool) Record[L, V] {
	return Record[L, V]{key, r.Value, null, r.NullValue, r.Time, r.Headers}
}

// Port is an output of a node.
type Port[T any] struct {
	Node      *graph.Node
	consumers []func(*task.Operator) func(T)
	// redirect, if set, receives the consumers instead. See intercept.
	redirect func(*graph.Node, func(*task.Operator) func(T))
}

// NewPort returns an output of node without consumers.
func NewPort[T any](node *graph.Node) *Port[T] { return &Port[T]{Node: node} }

// Connect adds a consumer, which is a child of the port's node. Each task calls open once.
//
//go:noinline
func (p *Port[T]) Connect(node *graph.Node, open func(*task.Operator) func(T)) {
	if node.Builder != p.Node.Builder {
		return // AddNode has reported the error
	}
	if p.redirect != nil {
		p.redirect(node, open)
		return
	}
	node.Inputs = append(node.Inputs, graph.Input{Parent: p.Node, Open: open})
	p.consumers = append(p.consumers, func(op *task.Operator) func(T) {
		if sink := op.SplitSink(p.Node, node); sink != nil {
			return sink.Open.(func(*task.Operator) func(T))(op.For(sink))
		}
		if !op.Runs(node) {
			return func(T) {} // it looks up a copy of this table
		}
		return open(op.For(node))
	})
}

// IsConnected reports whether the port has a consumer.
func (p *Port[T]) IsConnected() bool { return len(p.consumers) > 0 }

// intercept returns a port that stands for p, but wraps each of its consumers. It adds no node, and
// wrap receives the consumer's operator.
//
//go:noinline
func intercept[T any](p *Port[T], wrap func(op *task.Operator, consume func(T)) func(T)) *Port[T] {
	return &Port[T]{Node: p.Node, redirect: func(node *graph.Node, open func(*task.Operator) func(T)) {
		p.Connect(node, func(op *task.Operator) func(T) { return wrap(op, open(op)) })
	}}
}

// Open returns the function that calls the port's consumers in op's task, in order of connection.
//
//go:noinline
func (p *Port[T]) Open(op *task.Operator) func(T) {
	return task.Shared(op, p, func() func(T) {
		var consumers []func(T)
		for _, open := range p.consumers {
			consumers = append(consumers, open(op))
		}
		if len(consumers) == 1 {
			return consumers[0]
		}
		return func(v T) {
			for _, consume := range consumers {
				consume(v)
			}
		}
	})
}

// Then adds an operator with one input. Each task calls open once.
//
//go:noinline
func Then[In, Out any](
	in *Port[In], kind string,
	open func(op *task.Operator, emit func(Out)) func(In), stores ...*graph.Store,
) *Port[Out] {
	out := NewPort[Out](in.Node.Builder.AddNode(kind, in.Node))
	out.Node.Use(stores...)
	in.Connect(out.Node, func(op *task.Operator) func(In) { return open(op, out.Open(op)) })
	return out
}

// Join adds an operator with two co-partitioned inputs. Each task calls open once.
func Join[L, R, Out any](
	left *Port[L], right *Port[R], kind string,
	open func(op *task.Operator, emit func(Out)) (func(L), func(R)), stores ...*graph.Store,
) *Port[Out] {
	out := NewPort[Out](left.Node.Builder.AddNode(kind, left.Node, right.Node))
	out.Node.Use(stores...)
	both := func(op *task.Operator) sides[L, R] {
		return task.Shared(op, out.Node, func() (s sides[L, R]) {
			s.left, s.right = open(op, out.Open(op))
			return s
		})
	}
	left.Connect(out.Node, func(op *task.Operator) func(L) { return both(op).left })
	right.Connect(out.Node, func(op *task.Operator) func(R) { return both(op).right })
	return out
}

type sides[L, R any] struct {
	left  func(L)
	right func(R)
}
