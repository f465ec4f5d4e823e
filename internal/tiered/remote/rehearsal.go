package remote

import (
	"cmp"
	"errors"

	"odradek/core/env"
	"odradek/core/task"
)

// overlay is a store that may be a rehearsal's view of the store of a running cluster.
type overlay interface {
	Rehearses() bool
	// Pin keeps an object readable even if that cluster deletes it.
	Pin(t *task.Task, q env.GetRequest) error
}

// pinMirror pins the objects of a mirror that a rehearsal is about to claim. The running cluster
// may rewrite it at any time, and a restored leader needs every segment.
//
// It skips missing objects. Either they are lost, or m is outdated and the claim's commit fails.
func (b *Bucket) pinMirror(t *task.Task, m *Manifest) error {
	store, ok := b.Store.(overlay)
	if !ok || !store.Rehearses() || !m.Mirror {
		return nil
	}
	var failed error
	err := b.Walk(t, m, m.Start, func(e Entry) Step {
		q := env.GetRequest{Key: m.Key(e.Name), BytesMax: max(e.Size, documentBytesMax),
			IdleTimeout: requestTimeout}
		err := b.retry(t, func(attempt int) error {
			q.Deadline = t.Now().Plus(requestTimeout << (2 * attempt))
			return store.Pin(t, q)
		})
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			failed = err
			return Stop
		}
		return Enter
	})
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrCorrupt) {
		err = nil
	}
	return cmp.Or(failed, err)
}
