package remote

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/task"
)

// ErrNoConditions means that a store would let two writers overwrite each other's commits.
var ErrNoConditions = errors.New("the object store does not enforce conditional writes " +
	"(If-Match and If-None-Match)")

// Probe checks that the store enforces conditions, unless an earlier call has. Call it before the
// first write. No concurrent caller, in any process, may use the same name.
func (b *Bucket) Probe(t *task.Task, name string) error {
	if b.probed {
		return nil
	}
	key := "probes/" + name
	put := func(q env.PutRequest) (env.ObjectVersion, error) {
		q.Key, q.Deadline = key, t.Now().Plus(requestTimeout)
		q.Data = fmt.Appendf(nil, "%016x\n", b.Random.Uint64())
		return b.Store.Put(t, q)
	}
	mustConflict := func(q env.PutRequest) error {
		switch _, err := put(q); {
		case err == nil:
			return ErrNoConditions
		case errors.Is(err, env.ErrDenied):
			return fmt.Errorf("%w: %w", ErrNoConditions, err)
		case !errors.Is(err, env.ErrConflict):
			return err
		}
		return nil
	}
	err := b.retry(t, func(int) error {
		first, err := put(env.PutRequest{})
		if err == nil {
			err = mustConflict(env.PutRequest{IfAbsent: true})
		}
		if err == nil {
			_, err = put(env.PutRequest{IfVersion: first})
		}
		if err == nil {
			err = mustConflict(env.PutRequest{IfVersion: first})
		}
		return err
	})
	b.probed = err == nil
	return wrap("probe", key, err)
}
