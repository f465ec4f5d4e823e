package flow

import (
	"reflect"

	"odradek/streams/internal/task"
)

// Deletes applies the rules for deletes, which streams.Stream documents, in one operator.
type Deletes struct {
	op *task.Operator
	// FeedsRows and FeedsOnlyTables are as in graph.Node.
	FeedsRows, FeedsOnlyTables bool
	warned                     bool
}

// NewDeletes returns the Deletes of an operator.
func NewDeletes(op *task.Operator) *Deletes {
	node := op.Declared()
	return &Deletes{op: op, FeedsRows: node.FeedsRows(), FeedsOnlyTables: node.FeedsOnlyTables()}
}

// Discard reports a delete that a filter or a join does not pass on.
func (d *Deletes) Discard() {
	d.warn("a step drops deletes (null values), so its output may keep deleted rows; filter or " +
		"join a Table instead, or read the input with Nullable and filter nil values explicitly")
}

// LosesKey reports whether a delete must be dropped because its new key was evidently computed
// from the absent value. It would delete the row of the zero key instead of its own.
func (d *Deletes) LosesKey(old, key any) bool {
	if !d.FeedsRows || !isZero(key) || isZero(old) {
		return false
	}
	d.op.CountDropped()
	d.warn("a step drops deletes (null values) because their new key is empty, so its output may " +
		"keep deleted rows; compute the key from the old key, or use GroupTableBy on a Table")
	return true
}

func (d *Deletes) warn(message string) {
	if d.FeedsRows && !d.warned {
		d.warned = true
		d.op.Warn(message)
	}
}

func isZero(v any) bool { return v == nil || reflect.ValueOf(v).IsZero() }

// HidesNull reports whether a callback cannot tell a null T from the zero value.
func HidesNull[T any]() bool { return NullOf[T]().test == nil }

// Delete returns r with a null value of another type.
func Delete[W, K, V any](r Record[K, V]) Record[K, W] {
	var zero W
	return WithValue(r, zero, true)
}
