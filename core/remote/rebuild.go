package remote

import (
	"errors"
	"math"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Rebuild repairs a damaged partition, at the cost of the records of its lost segments. The
// partition must have no leader. A gap replaces each missing segment, and in a mirror, which its
// leader must read in full, also each corrupt one. Any other log ends with its last intact segment.
//
// Survivors replace a lost page or manifest. Without the manifest, deleted records reappear if
// their segments still exist, and in a compacted log so may old keys.
func (b *Bucket) Rebuild(t *task.Task, id kafka.TopicPartition, compacted bool,
	now kafka.Timestamp) error {
	m, _, err := b.ManifestOrBlank(t, id)
	if err != nil {
		return err
	}
	m.Topic = ID(id.Topic)
	var kept []*Upload
	if len(m.Entries) > 0 {
		kept, err = b.salvage(t, m, now)
	} else {
		m.Mirror = compacted
		kept, err = b.Survivors(t, m, 0, math.MaxInt64, now)
	}
	if err != nil {
		return err
	}
	next := m.Next(m.Writer)
	next.Restart(m.Total().Base)
	if len(m.Entries) == 0 && len(kept) > 0 {
		next.Restart(kept[0].Entry.Base)
	}
	next.Epochs = m.Epochs
	next.RestoredEnd = 0
	for _, u := range kept {
		if err := b.bridge(t, next, u.Entry.Base, u.Entry.Newest()); err != nil {
			return err
		}
		if err := b.Append(t, next, u); err != nil {
			return err
		}
	}
	if m.Mirror && len(m.Entries) > 0 {
		if err := b.bridge(t, next, m.End, m.Total().Uploaded); err != nil {
			return err
		}
	}
	next.Epochs = slices.DeleteFunc(next.Epochs, func(e EpochStart) bool {
		return e.Start >= next.End
	})
	if err := b.Trim(t, next, m.Start); err != nil {
		return err
	}
	return b.Commit(t, next)
}

// ManifestOrBlank is like Manifest. If that is missing or corrupt, it sets lost and returns an
// empty manifest whose commit replaces it.
func (b *Bucket) ManifestOrBlank(t *task.Task, id kafka.TopicPartition) (
	m *Manifest, lost bool, _ error) {
	m = new(Manifest)
	version, err := b.Read(t, ManifestKey(id), m)
	if err != nil && !isGone(err) {
		return nil, false, err
	}
	lost = err != nil || m.check() != nil || ManifestKey(m.ID()) != ManifestKey(id)
	if lost {
		m = NewManifest(id)
	}
	m.version = version
	return m, lost, nil
}

func isGone(err error) bool { return errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrCorrupt) }

// bridge appends a gap if an uncommitted manifest ends before an offset.
func (b *Bucket) bridge(t *task.Task, next *Manifest, end kafka.Offset,
	newest kafka.Timestamp) error {
	if next.End >= end {
		return nil
	}
	// A later writer would contradict the segments that follow; see rankTails.
	u, err := b.PutGap(t, next, Name{Base: next.End, End: end}, newest)
	if err != nil {
		return err
	}
	return b.Append(t, next, u)
}

// salvage returns the segments of a manifest that Rebuild keeps.
func (b *Bucket) salvage(t *task.Task, m *Manifest, now kafka.Timestamp) (kept []*Upload, _ error) {
	all, err := b.expand(t, m, m.Entries, now)
	if err != nil {
		return nil, err
	}
	for _, e := range slices.Backward(all) {
		if m.Mirror || len(kept) == 0 {
			_, err = b.Download(t, m, e, nil)
		} else {
			err = b.Check(t, m, e)
		}
		archived := len(kept) > 0 && !m.Mirror && errors.Is(err, env.ErrArchived)
		if err == nil || archived {
			kept = append(kept, &Upload{Entry: e})
		} else if !isGone(err) {
			return nil, err
		}
	}
	slices.Reverse(kept)
	return kept, nil
}

// expand replaces pages by their segments, and lost pages by their survivors.
func (b *Bucket) expand(t *task.Task, m *Manifest, entries []Entry, now kafka.Timestamp) (
	segments []Entry, _ error) {
	for _, e := range entries {
		if e.Level == 0 {
			segments = append(segments, e)
			continue
		}
		inner, err := b.page(t, m, e)
		var found []*Upload
		if isGone(err) {
			found, err = b.Survivors(t, m, e.Base, e.End, now)
		} else if err == nil {
			inner, err = b.expand(t, m, inner, now)
		}
		if err != nil {
			return nil, err
		}
		segments = append(segments, inner...)
		for _, u := range found {
			segments = append(segments, u.Entry)
		}
	}
	return segments, nil
}
