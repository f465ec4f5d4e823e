package flow

import (
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Aggregating returns the port to which an aggregation or a table connects. If the records have
// been merged from several topics, it checks that equal keys arrive in one task, since each task
// would otherwise hold a part of the key's result. As for processors, the check only warns, because
// the topics may have no keys in common.
func Aggregating[K, V any](in *Port[Record[K, V]], codec Codec[K]) *Port[Record[K, V]] {
	group := new(int)
	return intercept(in, func(op *task.Operator, consume func(Record[K, V])) func(Record[K, V]) {
		if !mergesTopics(in.Node) {
			return consume
		}
		return openChecked(KeyedRecords(in, codec), op, group, processorRole, consume)
	})
}

// mergesTopics reports whether n or one of its ancestors merges the records of several topics.
func mergesTopics(n *graph.Node) bool {
	seen := map[*graph.Node]bool{}
	for pending := []*graph.Node{n}; len(pending) > 0; pending = pending[1:] {
		if n := pending[0]; !seen[n] {
			if n.Interleaves && len(n.Origins()) > 1 {
				return true
			}
			seen[n], pending = true, append(pending, n.Parents...)
		}
	}
	return false
}
