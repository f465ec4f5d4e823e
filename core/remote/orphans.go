package remote

import (
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// An orphan is a segment or page that the manifest does not refer to: it has expired, was replaced,
// or belongs to a failed upload. An upload in progress looks the same, so the order is:
//
//  1. list the objects, ignoring those of later writers;
//  2. commit, which fails every commit that an earlier writer has prepared;
//  3. delete.

// deletionsMax limits the concurrent deletions of a partition.
const deletionsMax = 8

// DeleteOrphans deletes the orphans whose base offsets are at most through. The writer must not be
// uploading to the partition. A store that lists out of order may hide some, unless through covers
// all offsets. It returns the manifest that replaces m.
func (b *Bucket) DeleteOrphans(t *task.Task, m *Manifest, w Writer, through kafka.Offset) (
	_ *Manifest, deleted int, err error) {
	var orphans []string
	flush := func() error {
		if len(orphans) == 0 {
			return nil
		}
		m = m.Next(w)
		err := b.Commit(t, m)
		if err == nil {
			err = b.DeleteAll(t, orphans)
		}
		if err == nil {
			deleted, orphans = deleted+len(orphans), orphans[:0]
		}
		return err
	}
	prefix := PartitionPrefix(m.ID())
	err = b.List(t, prefix, false, func(listed env.ObjectEntry) (bool, error) {
		name, ok := ParseName(strings.TrimPrefix(listed.Key, prefix))
		if !ok || name.Base > through || name.Writer.Compare(w) > 0 {
			return !ok || name.Base <= through, nil
		}
		live, err := b.Refers(t, m, name)
		if err == nil && !live {
			if orphans = append(orphans, listed.Key); len(orphans) == listedMax {
				err = flush()
			}
		}
		return true, err
	})
	if err == nil {
		err = flush()
	}
	return m, deleted, err
}

// Refers reports whether a manifest refers to an object.
func (b *Bucket) Refers(t *task.Task, m *Manifest, name Name) (found bool, err error) {
	err = b.Walk(t, m, name.Base, func(e Entry) Step {
		if found = e.Name == name; found || e.Level <= name.Level || e.Base > name.Base {
			return Stop
		}
		return Enter
	})
	return found, err
}

// DeleteAll deletes objects concurrently. It stops at the first error.
func (b *Bucket) DeleteAll(t *task.Task, keys []string) (err error) {
	task.Each(t, "delete an object", len(keys), deletionsMax, func(t *task.Task, i int) {
		if err != nil {
			return
		}
		if failed := b.Delete(t, keys[i]); failed != nil {
			err = failed
		}
	})
	return err
}
