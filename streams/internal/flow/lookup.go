package flow

import (
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Keys returns k with each item replaced by its key, which must not be null. It adds no node.
func Keys[K, T any](k Keyed[K, T]) Keyed[K, K] {
	connect := func(node *graph.Node, open func(*task.Operator) func(K)) {
		k.Port.Connect(node, func(op *task.Operator) func(T) {
			consume := open(op)
			return func(item T) {
				key, _ := k.Key(item)
				consume(key)
			}
		})
	}
	return Keyed[K, K]{
		Port: &Port[K]{Node: k.Port.Node, redirect: connect}, Codec: k.Codec, Stores: k.Stores,
		Key: func(key K) (K, bool) { return key, false },
	}
}

// CheckMisses returns the check for the keys that op has not found in a table, or nil if none is
// needed. They are checked like those of a join's left input, since another task may have the row.
func CheckMisses[K any](op *task.Operator, table *graph.Node, codec Codec[K]) func(K) {
	topic := op.Node(table).Origins()[0].Topic
	origins := []graph.Origin{{Topic: topic, Placed: []*graph.Topic{topic}, Processed: true}}
	keys := inputKeys[K]{codec: codec}
	p, inputs := keys.place(op, origins, joinGroup{op.Declared(), table}, lookupRole)
	if p == nil {
		return nil
	}
	p.witness.watch(inputs, nil)
	return func(key K) { p.observe(inputs[0], key) }
}
