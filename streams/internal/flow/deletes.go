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
	oldKey, newKey             any // of the last delete that got a new key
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
//
// A key such as "0" that two deletes share suggests the same mistake, but causes only a warning.
func (d *Deletes) LosesKey(old, key any) bool {
	const remedy = ", so its output may keep deleted rows; compute the key from the old key, or use " +
		"GroupTableBy on a Table"
	if !d.FeedsRows {
		return false
	}
	if isZero(key) && !isZero(old) {
		d.op.CountDropped()
		d.warn("a step drops deletes (null values) because their new key is empty" + remedy)
		return true
	}
	if reflect.DeepEqual(key, d.newKey) && !reflect.DeepEqual(old, d.oldKey) {
		d.warn("a step gives deletes (null values) of different rows the same key" + remedy)
	}
	d.oldKey, d.newKey = old, key
	return false
}

func (d *Deletes) warn(message string) {
	if d.FeedsRows && !d.warned {
		d.warned = true
		d.op.Warn(message)
	}
}

func isZero(v any) bool { return v == nil || reflect.ValueOf(v).IsZero() }

// HidesNull reports whether r is a delete that a callback cannot recognize by its value.
func HidesNull[K, V any](r Record[K, V], null Null[V]) bool {
	return r.NullValue && !null.Is(r.Value)
}

// Delete returns r with a null value of another type. A pointer points to a zero value, which keeps
// the delete hidden: later callbacks expect nil only if the skipped function can return it.
func Delete[W, K, V any](r Record[K, V]) Record[K, W] {
	var value W
	if t := reflect.TypeFor[W](); t.Kind() == reflect.Pointer {
		value = reflect.New(t.Elem()).Convert(t).Interface().(W)
	}
	return WithValue(r, value, true)
}
