package flow

import (
	"fmt"
	"slices"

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

// WarnOfForeignKeys returns the check for the keys that op has not found in a table, or nil if none
// is needed. It warns once if no known partitioner puts such a key into the task's partition.
func WarnOfForeignKeys[K any](op *task.Operator, table *graph.Node, codec Codec[K]) func(K) {
	origins := op.Node(table).Origins()
	count := op.PartitionCount(origins[0].Topic.Name)
	if count < 2 || slices.ContainsFunc(origins, isAssumed) {
		return nil
	}
	keys := NewCoder(op, "key", codec)
	warned := false
	return func(key K) {
		if warned {
			return
		}
		encoded := PartitionKey(codec, keys.Encode(key))
		if evidence(0).with(encoded, op.Partition(), count, 0).candidates() == 0 {
			warned = true
			op.Warn("a processor has looked up a key of another partition, whose row it cannot see; "+
				"call SelectKey before Process, or use FromGlobalTable",
				"key", fmt.Sprintf("%.64q", encoded))
		}
	}
}
