package live

import (
	"context"
	"iter"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
)

// logParts is the number of groups of partitions that are checked separately.
const logParts = 8

// checkHistory checks the parts of the history in turn, because the checker's copy of the whole
// would double the memory of a run. If a part does not pass, it checks the whole, so that the
// report cites the lines of the file. The clients must have stopped.
func (r *recorder) checkHistory(ctx context.Context, o checker.Options) (*checker.Report, error) {
	passed := &checker.Report{Result: checker.Pass, Linearizable: checker.Pass}
	for part := range r.parts {
		report, err := checker.CheckSequence(ctx, part, o)
		if err != nil || (report.Linearizable != checker.Pass && report.Operations > 0) {
			return checker.CheckSequence(ctx, r.export(), o)
		}
		passed.Searched += report.Searched
	}
	if passed.Searched == 0 {
		return checker.CheckSequence(ctx, r.export(), o)
	}
	return passed, ctx.Err()
}

// parts yields histories that share no partition or transaction. Some may be empty.
func (r *recorder) parts(yield func(iter.Seq[history.Event]) bool) {
	for part := range kafka.Partition(logParts) {
		has := func(p kafka.TopicPartition) bool { return p.Partition%logParts == part }
		h := r.history
		h.Produces = filter(h.Produces, func(op check.Produce) bool { return has(op.Partition) })
		h.Fetches = filter(h.Fetches, func(op check.Fetch) bool { return has(op.Partition) })
		h.Lists = filter(h.Lists, func(op check.ListOffsets) bool { return has(op.Partition) })
		h.Deletes = filter(h.Deletes, func(op check.DeleteRecords) bool { return has(op.Partition) })
		h.Scans = filter(h.Scans, func(op check.Scan) bool { return has(op.Partition) })
		if !yield(history.Conversion{}.Events(&h)) {
			return
		}
	}
	yield(history.Conversion{Transactions: &r.transacted}.Events())
}

func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}
