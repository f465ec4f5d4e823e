package remote

import (
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/task"
)

// Splice replaces the entries of an uncommitted manifest that have the same offsets as a contiguous
// run of segments. It reads only the pages that the run covers in part. It fails with
// env.ErrConflict if the run does not begin and end with an entry.
func (b *Bucket) Splice(t *task.Task, next *Manifest, run []Entry) error {
	base, end := run[0].Base, run[len(run)-1].End
	var before, after []Entry
	err := b.Walk(t, next, 0, func(e Entry) Step {
		switch {
		case e.End <= base:
			before = append(before, e)
		case e.Base >= end:
			after = append(after, e)
		case e.Base < base || e.End > end:
			return Enter
		}
		return Skip
	})
	if err != nil {
		return err
	}
	next.Entries = slices.Concat(before, run, after)
	if len(after) == 0 {
		next.LastBatch = 0
	}
	if err := next.check(); err != nil {
		return wrap("change", ManifestKey(next.ID()), fmt.Errorf("%w: %w", env.ErrConflict, err))
	}
	return nil
}
