package remote

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/storage/textsum"
)

// Rebuild repairs a damaged partition, at the cost of records. The partition must have no leader.
// An intact manifest loses its last segments, back to one that is readable. A mirror, which its
// leader must read in full, instead gets an empty segment for each damaged one.
//
// Otherwise Rebuild derives a manifest from the segments, and reads all that it keeps. Every
// segment, even an orphan, has committed records, and writers disagree only if a later one has
// reused offsets. The result is the longest contiguous run that no later writer contradicts.
// Deleted records reappear if their segments still exist, and in a compacted log so may old keys.
func (b *Bucket) Rebuild(t *task.Task, id kafka.TopicPartition, compacted bool,
	now kafka.Timestamp) error {
	old := new(Manifest)
	version, err := b.Read(t, ManifestKey(id), old)
	if isGone(err) || err == nil && (old.check() != nil || ManifestKey(old.ID()) != ManifestKey(id)) {
		old = new(Manifest)
	} else if err != nil {
		return err
	}
	m := NewManifest(id)
	m.version, m.Mirror, m.Writer, m.MaxProducerID = version, compacted, old.Writer, old.MaxProducerID
	var chain []*Upload
	if len(old.Entries) > 0 {
		m.Mirror = old.Mirror
		chain, err = b.salvage(t, old)
	}
	if len(old.Entries) == 0 || isGone(err) {
		chain, err = b.derive(t, m, now)
	}
	if err != nil {
		return err
	}
	if m.Restart(old.Start); len(chain) > 0 {
		m.Restart(chain[0].Entry.Base)
	}
	for _, u := range chain {
		if err := b.Append(t, m, u); err != nil {
			return err
		}
	}
	if err := b.Trim(t, m, max(m.Start, old.Start)); err != nil {
		return err
	}
	return b.Commit(t, m)
}

func isGone(err error) bool { return errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrCorrupt) }

// salvage returns segments for a manifest, from which a log can continue.
func (b *Bucket) salvage(t *task.Task, m *Manifest) (chain []*Upload, _ error) {
	entries, err := b.Segments(t, m, m.Start, math.MaxInt)
	if err != nil {
		return nil, err
	}
	for ; len(entries) > 0 && !m.Mirror; entries = entries[:len(entries)-1] {
		if last := entries[len(entries)-1]; last.HasProducers {
			if _, err := b.Download(t, m, last, nil); err == nil {
				break
			} else if !isGone(err) {
				return nil, err
			}
		}
	}
	epochs := m.Epochs
	for _, e := range entries {
		if m.Mirror {
			if e, err = b.replaceDamaged(t, m, e); err != nil {
				return nil, err
			}
		}
		u := &Upload{Entry: e}
		for ; len(epochs) > 0 && epochs[0].Start < e.End; epochs = epochs[1:] {
			u.Epochs = append(u.Epochs, epochs[0])
		}
		chain = append(chain, u)
	}
	return chain, nil
}

// replaceDamaged returns e if its segment is intact, and otherwise stores one without records.
func (b *Bucket) replaceDamaged(t *task.Task, m *Manifest, e Entry) (Entry, error) {
	if _, err := b.Download(t, m, e, nil); !isGone(err) {
		return e, err
	}
	empty := batch.NewBuilder()
	empty.At(e.End-1, m.EpochAt(e.End-1))
	empty.Append(kafka.NoTimestamp, nil, nil)
	u, err := b.Prepare(t, Segment{Batches: empty.Build().Emptied()}, e.Base, m.Writer, e.Uploaded)
	if err != nil {
		return e, err
	}
	_, err = b.Put(t, m, u)
	return u.Entry, err
}

// listSegments returns entries with a name and a size, and raises m.Writer to their writers.
func (b *Bucket) listSegments(t *task.Task, m *Manifest) (listed []Entry, err error) {
	prefix := PartitionPrefix(m.ID())
	err = b.List(t, prefix, false, func(e env.ObjectEntry) (bool, error) {
		name, ok := ParseName(e.Key[len(prefix):])
		if ok && name.Level == 0 && 0 <= name.Base && name.Base < name.End && e.Size <= segmentObjectMax {
			listed = append(listed, Entry{Name: name, Size: e.Size})
			if name.Writer.Compare(m.Writer) > 0 {
				m.Writer = name.Writer
			}
		}
		return true, nil
	})
	return listed, err
}

// derive returns contiguous intact segments. It follows them backwards, and prefers later writers.
func (b *Bucket) derive(t *task.Task, m *Manifest, now kafka.Timestamp) (chain []*Upload, _ error) {
	listed, err := b.listSegments(t, m)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(listed, func(a, b Entry) int {
		return cmp.Or(b.Writer.Compare(a.Writer), cmp.Compare(a.Base, b.Base), cmp.Compare(a.End, b.End),
			cmp.Compare(a.Random, b.Random))
	})
	ending := map[kafka.Offset][]Entry{}
	for _, e := range listed {
		ending[e.End] = append(ending[e.End], e)
	}
	for candidates := rankTails(listed, m.Mirror); len(candidates) > 0; {
		e := candidates[0]
		candidates = candidates[1:]
		u, err := b.examine(t, m, e, now)
		if err != nil {
			return nil, err
		}
		// A log that is not compacted can continue only where the producer state is known.
		if u != nil && (len(chain) > 0 || m.Mirror || u.Entry.HasProducers) {
			chain, candidates = append(chain, u), ending[e.Base]
		}
	}
	slices.Reverse(chain)
	return chain, nil
}

// rankTails returns the segments that may be the last one, those that end the longest runs first.
// An interrupted upload leaves a short run after a gap. listed has the latest writer first.
func rankTails(listed []Entry, mirror bool) (tails []Entry) {
	// reach maps the end of a run to its start.
	reach := map[kafka.Offset]kafka.Offset{}
	byBase := func(a, b Entry) int { return cmp.Compare(a.Base, b.Base) }
	for _, e := range slices.SortedStableFunc(slices.Values(listed), byBase) {
		start, continues := reach[e.Base]
		if !continues {
			start = e.Base
		}
		if known, ok := reach[e.End]; !ok || start < known {
			reach[e.End] = start
		}
	}
	// A later writer began at the manifest's end, so an earlier segment beyond that is an orphan. That
	// does not hold for a mirror, which is also rewritten.
	limit, lowest := kafka.Offset(math.MaxInt64), kafka.Offset(math.MaxInt64)
	for i, e := range listed {
		if i > 0 && e.Writer != listed[i-1].Writer {
			limit = lowest
		}
		if lowest = min(lowest, e.Base); mirror || e.End <= limit {
			tails = append(tails, e)
		}
	}
	slices.SortStableFunc(tails, func(a, b Entry) int {
		if mirror && a.Generation != b.Generation {
			return cmp.Compare(b.Generation, a.Generation)
		}
		return cmp.Compare(b.End-reach[b.End], a.End-reach[a.End])
	})
	return tails
}

// examine reads a segment whose checksum is unknown, and verifies its batches. It returns nil if
// the segment is damaged.
func (b *Bucket) examine(t *task.Task, m *Manifest, e Entry, now kafka.Timestamp) (
	u *Upload, err error) {
	key := m.Key(e.Name)
	err = b.retry(t, func(attempt int) error {
		o, err := b.Store.Get(t, env.GetRequest{Key: key, BytesMax: e.Size,
			Deadline: t.Now().Plus(requestTimeout << (2 * attempt))})
		if err != nil {
			return err
		}
		footer := len(o.Data) - footerSize
		if footer < 0 {
			return ErrCorrupt
		}
		e.Checksum = textsum.Sum(o.Data)
		e.Bytes = int64(footer) - int64(binary.BigEndian.Uint32(o.Data[footer:]))*abortedSize -
			int64(binary.BigEndian.Uint32(o.Data[footer+4:]))
		s, err := DecodeSegment(e, o.Data)
		if err == nil {
			u, err = b.Prepare(t, s, e.Base, e.Writer, now)
		}
		if err != nil {
			return errors.Join(ErrCorrupt, err)
		}
		return nil
	})
	switch {
	case isGone(err):
		return nil, nil
	case err != nil:
		return nil, wrap("read", key, err)
	}
	u.Entry.Name, u.data = e.Name, nil
	if u.Entry.MaxTimestamp >= 0 { // otherwise retention needs a time to count from
		u.Entry.Uploaded = kafka.NoTimestamp
	}
	return u, nil
}
