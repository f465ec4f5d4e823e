package window

import (
	"sort"

	"odradek/streams/internal/task"
)

// follow makes the operator a closer; see task.Operator.OnInputTime. The function closes reports
// whether observing a time would emit the entries with an index time.
//
// The operator advances no further than it must to emit what it holds. Windows that no record has
// reached thus stay open for a producer that is behind, and a wrong time closes no later ones.
func (o *operator) follow(
	op *task.Operator, kind Kind, closes func(index, time int64) bool, advance func(time int64),
) {
	load := func() {
		if o.load(o.store, &o.key, kind) != nil {
			o.due = never // the next record reports the error
		}
	}
	load()
	op.OnRollback(load)
	op.Holds(func() int64 { return o.due })
	due := func(time int64) bool { return time > o.observed && o.due != never && closes(o.due, time) }
	op.OnInputTime(due, func(time int64) {
		from := o.observed + 1
		newest := max(o.observed, o.due)
		closesAll := func(millis int) bool { return closes(newest, from+int64(millis)) }
		advance(from + int64(sort.Search(int(time-from), closesAll)))
	})
}

func (a *Aggregation) closes(index, time int64) bool { return index < a.spec.openFrom(time) }

// closes assumes the outer side that closes last, since an index time has no side.
func (j *Join) closes(index, time int64) bool {
	reach := j.spec.Reach[Left]
	if j.spec.Outer[Right] {
		reach = max(reach, j.spec.Reach[Right])
	}
	return index+reach+j.spec.Grace < time
}

// closeUntil is Advance without expiry, so a side that lags keeps its records.
func (j *Join) closeUntil(time int64) error {
	if _, err := j.beginJoin(time); err != nil {
		return err
	}
	j.emitUnmatched(func(time int64) bool { return !j.closes(time, j.observed) })
	j.save()
	return nil
}
