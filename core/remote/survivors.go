package remote

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Survivors finds and reads the intact segments within the offsets [base, end), for which a page or
// the whole manifest is lost. They are in order and do not overlap. It raises m.Writer to the
// latest writer of any segment.
//
// Every segment, even an orphan, has committed records, and writers disagree only if a later one
// has reused offsets. The result has the longest contiguous run that no later writer contradicts,
// and then the same on each side of it.
func (b *Bucket) Survivors(t *task.Task, m *Manifest, base, end kafka.Offset, now kafka.Timestamp) (
	[]*Upload, error) {
	listed, err := b.listSegments(t, m)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(listed, func(a, b Entry) int {
		return cmp.Or(b.Writer.Compare(a.Writer), cmp.Compare(a.Base, b.Base), cmp.Compare(a.End, b.End),
			cmp.Compare(a.Random, b.Random))
	})
	s := search{bucket: b, manifest: m, now: now, tails: rankTails(listed, m.Mirror),
		ending: map[kafka.Offset][]Entry{}}
	for _, e := range listed {
		s.ending[e.End] = append(s.ending[e.End], e)
	}
	return s.between(t, base, end, Writer{})
}

// search is the state of Survivors.
type search struct {
	bucket   *Bucket
	manifest *Manifest
	now      kafka.Timestamp
	tails    []Entry
	// ending has the segments by their end offsets, the latest writer first.
	ending map[kafka.Offset][]Entry
}

// between returns the survivors within [base, end) whose runs end with at least a given writer.
func (s *search) between(t *task.Task, base, end kafka.Offset, floor Writer) ([]*Upload, error) {
	tails := slices.DeleteFunc(slices.Clone(s.tails), func(e Entry) bool {
		return e.End > end || e.Writer.Compare(floor) < 0
	})
	run, err := s.follow(t, tails, base)
	if err != nil || len(run) == 0 {
		return nil, err
	}
	before, err := s.between(t, base, run[0].Entry.Base, floor)
	if err != nil {
		return nil, err
	}
	last := run[len(run)-1]
	if n := len(last.Epochs); n > 0 {
		floor = Writer{last.Entry.Generation, last.Epochs[n-1].Epoch}
	}
	after, err := s.between(t, last.Entry.End, end, floor)
	return slices.Concat(before, run, after), err
}

// follow returns the contiguous run that ends with the first intact candidate.
func (s *search) follow(t *task.Task, candidates []Entry, base kafka.Offset) (
	run []*Upload, _ error) {
	for len(candidates) > 0 {
		e := candidates[0]
		candidates = candidates[1:]
		if e.Base < base {
			continue
		}
		u, err := s.bucket.examine(t, s.manifest, e, s.now)
		if err != nil {
			return nil, err
		}
		if u != nil && s.manifest.Admits(u) {
			run = append(run, u)
			candidates = s.ending[e.Base]
		}
	}
	slices.Reverse(run)
	return run, nil
}

// Admits reports whether a segment can be of the manifest's history: it ends in the same leader
// epoch, as far as both are known.
func (m *Manifest) Admits(u *Upload) bool {
	known := m.EpochAt(u.Entry.End - 1)
	if u.Entry.End > m.End || known == kafka.NoLeaderEpoch || len(u.Epochs) == 0 {
		return true
	}
	return u.Epochs[len(u.Epochs)-1].Epoch == known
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
		o, err := b.Store.Get(t, env.GetRequest{Key: key, BytesMax: e.Size, IdleTimeout: requestTimeout,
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
	u.data = nil
	u.Entry.Name = e.Name
	u.Entry.Size = e.Size
	u.Entry.Checksum = e.Checksum
	if u.Entry.MaxTimestamp >= 0 { // otherwise retention needs a time to count from
		u.Entry.Uploaded = kafka.NoTimestamp
	}
	return u, nil
}
