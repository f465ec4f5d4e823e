package remote

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/sim/simobjects"
)

// model is a manifest without pages.
type model struct {
	start, end kafka.Offset
	segments   []Entry
}

func (m *model) trim(start kafka.Offset) {
	m.start, m.end = max(m.start, start), max(m.end, start)
	m.segments = slices.DeleteFunc(m.segments, func(e Entry) bool { return e.End <= m.start })
}

// change makes a random change to an uncommitted manifest and its model. A negative op trims.
func change(t *task.Task, b *Bucket, next *Manifest, want *model, op int) error {
	if op < 0 {
		start := max(0, next.Start+kafka.Offset(op*op-4))
		want.trim(start)
		return b.Trim(t, next, start)
	}
	for range op {
		s := Segment{Batches: plain(next.End, next.Writer.Epoch, 1+int(next.End%3))}
		if err := upload(t, b, next, s); err != nil {
			return err
		}
		want.segments, want.end = append(want.segments, next.Entries[len(next.Entries)-1]), next.End
	}
	return nil
}

// reachable returns the keys that a manifest refers to, without using the code that walks it.
func (w *world) reachable(m *Manifest, entries []Entry) (keys []string, segments []Entry) {
	for _, e := range entries {
		key := m.Key(e.Name)
		if keys = append(keys, key); e.Level == 0 {
			segments = append(segments, e)
			continue
		}
		var inner []Entry
		suite.NoError(w, wrap("read", key, DecodeDocument(key, w.store.Peek(key), &inner)))
		moreKeys, more := w.reachable(m, inner)
		keys, segments = append(keys, moreKeys...), append(segments, more...)
	}
	return keys, segments
}

func (w *world) checkModel(t *task.Task, m *Manifest, want *model) {
	b := w.direct()
	keys, segments := w.reachable(m, m.Entries)
	if m.Start != want.start || m.End != want.end || !slices.Equal(segments, want.segments) ||
		m.Total() != total(want.segments) {
		w.Fatalf("the manifest has %d to %d, %v; want %+v", m.Start, m.End, segments, want)
	}
	for i, e := range want.segments {
		found, err := b.Segments(t, m, e.End-1, 3)
		if err != nil || !slices.Equal(found, want.segments[i:min(i+3, len(segments))]) {
			w.Fatalf("the segments from offset %d are %v, %v", e.End-1, found, err)
		}
		if epoch := m.EpochAt(e.End - 1); epoch != e.Epoch {
			w.Fatalf("offset %d has epoch %d, want %d", e.End-1, epoch, e.Epoch)
		}
	}
	prefix := PartitionPrefix(testPartition)
	for _, key := range w.store.Keys(prefix) {
		if name, ok := ParseName(strings.TrimPrefix(key, prefix)); ok {
			if live, err := b.Refers(t, m, name); err != nil || live != slices.Contains(keys, key) {
				w.Fatalf("Refers(%v) = %v, %v", name, live, err)
			}
		}
	}
}

// checkNoOrphans deletes the orphans, and checks that exactly the committed objects remain.
func (w *world) checkNoOrphans(t *task.Task, m *Manifest, writer Writer) {
	m, _, err := w.direct().DeleteOrphans(t, m, writer, 1<<40)
	suite.NoError(w, err)
	want, _ := w.reachable(m, m.Entries)
	if m.IsStored() {
		want = append(want, ManifestKey(testPartition))
	}
	if slices.Sort(want); !slices.Equal(w.store.Keys(""), want) {
		w.Fatalf("the bucket has %q, want %q", w.store.Keys(""), want)
	}
}

func TestManifestMatchesAListOfSegments(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, want := newWorld(t), new(model)
		defer w.loop.Close()
		b, m := w.direct(), NewManifest(testPartition)
		b.PageEntries = rapid.IntRange(2, 4).Draw(t, "page entries")
		for i, op := range rapid.SliceOfN(rapid.IntRange(-6, 9), 1, 15).Draw(t, "changes") {
			w.run(func(t *task.Task) {
				m = m.Next(Writer{1, kafka.LeaderEpoch(i / 2)})
				suite.NoError(w, change(t, b, m, want, op))
				suite.NoError(w, b.Commit(t, m))
				read, err := w.direct().Manifest(t, testPartition)
				suite.NoError(w, err)
				w.checkModel(t, read, want)
			})
		}
		w.run(func(t *task.Task) { w.checkNoOrphans(t, m, m.Writer) })
	})
}

func TestManifestStaysSmall(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		b, m := w.direct(), NewManifest(testPartition)
		b.PageEntries = 4
		for range 300 {
			suite.NoError(w, change(t, b, m, new(model), 3))
			suite.NoError(w, b.Trim(t, m, m.End/3))
			// Each of the 5 levels has one partial run at each end.
			if len(m.Entries) > 2*5*b.PageEntries {
				w.Fatalf("%d segments take %d entries", m.Total().Segments, len(m.Entries))
			}
		}
	})
}

// leader follows the protocol in successive leader epochs. Op 0 deletes orphans.
func (w *world) leader(t *task.Task, b *Bucket, epoch kafka.LeaderEpoch, ops []int) {
	var m *Manifest
	for _, op := range ops {
		var err error
		if m == nil {
			if m, err = b.Manifest(t, testPartition); errors.Is(err, env.ErrNotExist) {
				m, err = NewManifest(testPartition), nil
			} else if err != nil {
				continue
			}
		}
		for epoch < m.Writer.Epoch { // the leader is fenced until it is elected again
			epoch += 2
		}
		if writer := (Writer{1, epoch}); op == 0 {
			m, _, err = b.DeleteOrphans(t, m, writer, m.End+100)
		} else {
			m = m.Next(writer)
			if err = change(t, b, m, new(model), op); err == nil {
				err = b.Commit(t, m)
			}
		}
		if err != nil {
			m = nil
		}
	}
}

func TestCompetingWritersLoseNoCommittedObject(t *testing.T) {
	slow := simobjects.Fate{Effect: 3 * time.Second, Response: 4 * time.Second}
	fates := rapid.SampledFrom([]simobjects.Fate{served, served, served, served, served, served, slow,
		slow, responseLost, requestLost, late, garbled})
	ops := rapid.SliceOfN(rapid.SampledFrom([]int{0, 0, 0, 1, 1, 2, 3, -3, -4}), 3, 12)
	rapid.Check(t, func(t *rapid.T) {
		w, key := newWorld(t), ManifestKey(testPartition)
		defer w.loop.Close()
		last := NewManifest(testPartition)
		w.store.Observe(func(c simobjects.Change) {
			if c.Key == key {
				m := new(Manifest)
				suite.NoError(w, DecodeDocument(key, c.New, m))
				if m.Writer.Compare(last.Writer) < 0 || m.Start < last.Start || m.End < last.End {
					t.Fatalf("%+v replaces %+v", m, last)
				}
				last = m
			}
			keys, _ := w.reachable(last, last.Entries)
			for _, live := range keys {
				if w.store.Peek(live) == nil {
					t.Fatalf("after a change of %s, the committed object %s is missing", c.Key, live)
				}
			}
		})
		var leaders []func(*task.Task)
		for epoch := range kafka.LeaderEpoch(2) {
			b := w.faulty(scripted(rapid.SliceOfN(fates, 20, 80).Draw(t, "fates")...))
			ops := ops.Draw(t, "operations")
			leaders = append(leaders, func(t *task.Task) { w.leader(t, b, epoch, ops) })
		}
		w.run(leaders...)
		w.run(func(t *task.Task) {
			m, err := w.direct().Manifest(t, testPartition)
			if errors.Is(err, env.ErrNotExist) {
				m, err = NewManifest(testPartition), nil
			}
			suite.NoError(w, err)
			w.checkNoOrphans(t, m, Writer{Generation: 2})
		})
	})
}

func TestDeleteOrphansFencesEarlierWritersAndSparesLaterOnes(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		b, m := w.direct(), w.commit(t, Segment{Batches: plain(0, 1, 1)})
		earlier, later := m.Next(Writer{1, 1}), m.Next(Writer{1, 3})
		suite.NoError(w, change(t, b, earlier, new(model), 1))
		suite.NoError(w, change(t, b, later, new(model), 1))
		if _, deleted, err := b.DeleteOrphans(t, m, Writer{1, 2}, 0); deleted != 0 || err != nil {
			w.Fatalf("deleted %d objects through offset 0: %v", deleted, err)
		}
		_, deleted, err := b.DeleteOrphans(t, m, Writer{1, 2}, 1)
		if deleted != 1 || err != nil || w.store.Peek(m.Key(later.Entries[1].Name)) == nil {
			w.Fatalf("deleted %d objects, which leaves %q: %v", deleted, w.store.Keys(""), err)
		}
		if err := b.Commit(t, earlier); !errors.Is(err, env.ErrConflict) {
			w.Fatalf("the commit of a deleted segment returns %v", err)
		}
	})
}
