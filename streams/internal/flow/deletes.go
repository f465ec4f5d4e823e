package flow

import (
	"errors"
	"reflect"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

var errDeleteLacksKey = errors.New("a delete (null value) has no value to compute its new key " +
	"from, so the output would keep the deleted row; use MapKeys or MapValues if the old key " +
	"suffices, call DropDeletes first if the records are events, or read them with a Nullable " +
	"codec and handle nil")

var errDeleteLacksDestination = errors.New("a delete (null value) has no value to choose its " +
	"destination by, so the output would keep the deleted row; call DropDeletes first if the " +
	"records are events, or read them with a Nullable codec and handle nil")

var errDeleteLacksOwner = errors.New("a delete (null value) has no value to filter by, and could " +
	"remove a row that another input of the Merge has put into the table or topic; filter after " +
	"the Merge, call DropDeletes first if the records are events, or read the inputs with a " +
	"Nullable codec and return true for nil where a delete should pass")

// PassDelete returns the function with which a filter passes on a delete that V cannot express. It
// stops the task instead if the filter may be there to keep that key from a merged output.
func PassDelete[K, V any](op *task.Operator, emit func(Record[K, V])) func(Record[K, V]) {
	if !op.Declared().FeedsMergedRows() {
		return emit
	}
	return func(r Record[K, V]) { rejectDelete(op, !r.NullKey, errDeleteLacksOwner) }
}

// MergeUpdates returns the consumer of one input of a Merge of tables' updates. A row that moves
// from one view to another is written by the new view and deleted by the old, within one step. If
// the delete comes second, it would remove the new row, so it is dropped.
func MergeUpdates[K, V any](
	input *graph.Node, out *Port[Record[K, V]],
) func(*task.Operator) func(Record[K, V]) {
	type write struct {
		input *graph.Node
		key   K
	}
	return func(op *task.Operator) func(Record[K, V]) {
		emit := out.Open(op)
		last := task.Shared(op, out.Node, func() *write {
			last := &write{}
			op.BeforeStep(func() { *last = write{} })
			return last
		})
		return func(r Record[K, V]) {
			if !r.NullValue {
				*last = write{input, r.Key}
			} else if last.input != nil && last.input != input && reflect.DeepEqual(last.key, r.Key) {
				return
			}
			emit(r)
		}
	}
}

// Rekeying adds a step that computes keys from values. Its function receives no delete that V
// cannot express. A truncate event that can reach rows keeps its null key, and gets its value from
// truncate.
func Rekeying[K, V, L, W any](
	in *Port[Record[K, V]], kind string, process func(r Record[K, V], emit func(Record[L, W])),
	truncate func(Record[K, V]) Record[K, W],
) *Port[Record[L, W]] {
	null := NullOf[V]()
	return Then(in, kind, func(op *task.Operator, emit func(Record[L, W])) func(Record[K, V]) {
		feedsRows := op.Declared().FeedsRows()
		return func(r Record[K, V]) {
			switch {
			case feedsRows && IsTruncate(r):
				var none L
				emit(WithKey(truncate(r), none, true))
			case !HidesNull(r, null):
				process(r, emit)
			default:
				rejectDelete(op, feedsRows && !r.NullKey, errDeleteLacksKey)
			}
		}
	})
}

// rejectDelete drops a delete that a step cannot place, unless its row may exist downstream. The
// task then stops under every error policy, because skipping the record would also keep it from the
// other steps that read the stream.
func rejectDelete(op *task.Operator, mayHaveRow bool, err error) {
	if mayHaveRow {
		op.Stop(err)
	}
	op.CountDropped()
}

// HidesNull reports whether r is a delete that a callback cannot recognize by its value.
func HidesNull[K, V any](r Record[K, V], null Null[V]) bool {
	return r.NullValue && !null.Is(r.Value)
}

// IsTruncate reports whether r is a truncate event, which deletes the rows of all keys.
func IsTruncate[K, V any](r Record[K, V]) bool {
	return r.NullKey && graph.IsTruncate(&gateway.Record{Headers: r.Headers})
}

// Delete returns r with a null value of another type. A pointer is not nil, which keeps the delete
// from later callbacks: they expect nil only if the skipped function can return it.
func Delete[W, K, V any](r Record[K, V]) Record[K, W] {
	var value W
	if t := reflect.TypeFor[W](); t.Kind() == reflect.Pointer {
		value = reflect.New(t.Elem()).Convert(t).Interface().(W)
	}
	return WithValue(r, value, true)
}
