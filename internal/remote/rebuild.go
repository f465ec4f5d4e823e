package remote

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/base/textsum"
)

// Rebuild replaces a manifest that is lost, or refers to a lost object, by one that it derives from
// the segments. It reads all that it keeps. The partition must have no leader.
//
// Every uploaded segment, even an orphan, has committed records. Writers disagree only if a later
// one has reused offsets, so the result is the chain that leads backwards from the last segment of
// the latest writer, and prefers later writers. It ends at the first gap. Deleted records reappear
// if their segments still exist, and in a compacted log so may deleted keys.
func (b *Bucket) Rebuild(t *task.Task, id kafka.TopicPartition, compacted bool,
	now kafka.Timestamp) error {
	old := new(Manifest)
	version, err := b.Read(t, ManifestKey(id), old)
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrCorrupt) {
		old = new(Manifest)
	} else if err != nil {
		return err
	}
	m := NewManifest(id)
	m.version, m.Mirror, m.Writer, m.MaxProducerID = version, compacted, old.Writer, old.MaxProducerID
	listed, err := b.listSegments(t, m)
	if err != nil {
		return err
	}
	chain, err := b.chain(t, m, listed, now)
	if err != nil {
		return err
	}
	if m.Restart(max(old.Start, 0)); len(chain) > 0 {
		m.Restart(chain[len(chain)-1].Entry.Base)
	}
	for _, u := range slices.Backward(chain) {
		if err := b.Append(t, m, u); err != nil {
			return err
		}
	}
	if err := b.Trim(t, m, max(m.Start, old.Start)); err != nil {
		return err
	}
	return b.Commit(t, m)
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

// chain returns contiguous intact segments, the last one first.
func (b *Bucket) chain(t *task.Task, m *Manifest, listed []Entry, now kafka.Timestamp) (
	chain []*Upload, _ error) {
	slices.SortFunc(listed, func(a, b Entry) int {
		return cmp.Or(b.Writer.Compare(a.Writer), cmp.Compare(b.End, a.End), cmp.Compare(a.Base, b.Base),
			cmp.Compare(a.Random, b.Random))
	})
	ending := map[kafka.Offset][]Entry{}
	for _, e := range listed {
		ending[e.End] = append(ending[e.End], e)
	}
	for candidates := listed; len(candidates) > 0; {
		e := candidates[0]
		candidates = candidates[1:]
		if len(chain) > 0 && !m.Mirror && e.Writer.Compare(chain[len(chain)-1].Entry.Writer) > 0 {
			continue // it is not part of the same history
		}
		u, err := b.examine(t, m, e, now)
		if err != nil {
			return nil, err
		}
		// A log that is not compacted can continue only where the producer state is known.
		if u != nil && (len(chain) > 0 || m.Mirror || u.Entry.HasProducers) {
			chain, candidates = append(chain, u), ending[e.Base]
		}
	}
	return chain, nil
}

// examine reads a segment whose checksum is unknown, and verifies its batches. It returns nil if the
// segment is damaged.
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
	case errors.Is(err, ErrCorrupt) || errors.Is(err, env.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, wrap("read", key, err)
	}
	u.Entry.Name, u.data = e.Name, nil
	return u, nil
}
