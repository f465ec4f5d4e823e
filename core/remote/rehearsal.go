package remote

import (
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/task"
)

// overlay is a store that may be a rehearsal's view of the store of a running cluster.
type overlay interface {
	Rehearses() bool
	// Pin keeps an object readable even if that cluster deletes it.
	Pin(t *task.Task, q env.GetRequest) error
}

// pinnedPagesMax is how many of a log's oldest pages are pinned. They list about 4,000 segments.
const pinnedPagesMax = 64

// pinReplaceable pins the objects that the running cluster may delete although their records have
// not expired, before a rehearsal claims their manifest. That cluster rewrites a whole mirror. In
// another log it merges the last segments, and drops a page when its retention reaches it.
//
// It skips missing objects. Either they are lost, or m is outdated and the claim's commit fails.
func (b *Bucket) pinReplaceable(t *task.Task, m *Manifest) error {
	store, ok := b.Store.(overlay)
	if !ok || !store.Rehearses() {
		return nil
	}
	var entries []Entry
	err := b.Walk(t, m, m.Start, func(e Entry) Step {
		if m.Mirror || e.Level > 0 {
			entries = append(entries, e)
		}
		if !m.Mirror && len(entries) == pinnedPagesMax {
			return Stop
		}
		return Enter
	})
	if err != nil && !isUnpinnable(err) {
		return err
	}
	if !m.Mirror {
		entries = append(entries, mergeable(m.Entries)...)
	}
	for _, e := range entries {
		q := env.GetRequest{Key: m.Key(e.Name), BytesMax: max(e.Size, documentBytesMax),
			IdleTimeout: requestTimeout}
		err := b.retry(t, func(attempt int) error {
			q.Deadline = t.Now().Plus(requestTimeout << (2 * attempt))
			return store.Pin(t, q)
		})
		if err != nil && !isUnpinnable(err) {
			return err
		}
	}
	return nil
}

// isUnpinnable reports whether an error concerns one object, and would not fail a real claim.
func isUnpinnable(err error) bool {
	return errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrCorrupt) ||
		errors.Is(err, env.ErrArchived)
}

// mergeable returns the last entries that a leader may yet merge with later ones. The result of a
// merge has at most SegmentBytes, and at least twice the size of each part.
func mergeable(entries []Entry) []Entry {
	var total int64
	for i, e := range slices.Backward(entries) {
		total += e.Bytes
		if e.Level > 0 || e.Bytes > SegmentBytes/2 || total > SegmentBytes {
			return entries[i+1:]
		}
	}
	return entries
}
