package table

import (
	"odradek/client/gateway"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// sendToCopies passes a write on to the copies of the store; see graph/loop.go. A nil value is a
// deletion.
func (w *writer[K, V]) sendToCopies(key, value []byte, timestamp int64) {
	for _, sink := range w.copies {
		record := gateway.Record{Key: key, Value: value, Timestamp: timestamp}
		sink.Send(flow.PartitionKey(w.keyCodec, key), record)
	}
}

// copier is the source that applies those writes to a copy.
type copier struct {
	op      *task.Operator
	store   *store.Store
	history *history // nil unless the table is versioned
}

func openCopier(to *graph.Store) any {
	return task.OpenSource(func(op *task.Operator) task.Source {
		return &copier{op, op.Store(to), writeHistory(op, to)}
	})
}

// Decode implements task.Source.
func (*copier) Decode(r *gateway.Record) int64 { return r.Timestamp }

// Emit implements task.Source.
func (c *copier) Emit() {
	r := &c.op.Step().Record
	if c.history != nil && c.history.add(r.Key, r.Value, r.Timestamp) != latest {
		return
	}
	if r.Value == nil {
		c.store.Delete(r.Key, r.Timestamp)
	} else {
		c.store.Put(r.Key, r.Value, r.Timestamp)
	}
}
