package remote

import (
	"slices"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// pinRecorder is an overlay that lists the pinned keys.
type pinRecorder struct {
	env.ObjectStore
	keys []string
}

func (*pinRecorder) Rehearses() bool { return true }

func (r *pinRecorder) Pin(_ *task.Task, q env.GetRequest) error {
	r.keys = append(r.keys, q.Key)
	return nil
}

func TestRehearsalPinsWhatProductionReplaces(t *testing.T) {
	// The manifest has a segment, a page of two segments, and another segment.
	for mirror, wantPinned := range map[bool][]bool{
		false: {false, true, false, false, true},
		true:  {true, true, true, true, true},
	} {
		w := newWorld(t)
		w.run(func(t *task.Task) {
			b := w.direct()
			m := NewManifest(testPartition).Next(Writer{1, 1})
			m.Mirror = mirror
			for offset := range kafka.Offset(4) {
				s := Segment{Batches: plain(offset, 1, 1), Producers: snapshot()}
				suite.NoError(w, upload(t, b, m, s))
			}
			suite.NoError(w, b.Commit(t, m))

			store := &pinRecorder{ObjectStore: b.Store}
			b.Store = store
			_, err := b.Claim(t, restored(1), 2, 6000)
			suite.NoError(w, err)
			var pinned []bool
			suite.NoError(w, b.Walk(t, m, 0, func(e Entry) Step {
				pinned = append(pinned, slices.Contains(store.keys, m.Key(e.Name)))
				return Enter
			}))
			if !slices.Equal(pinned, wantPinned) {
				w.Fatalf("mirror %v: pinned %v, want %v", mirror, pinned, wantPinned)
			}
		})
	}
}

func TestMergeableIsAtMostOneSegmentOfSmallOnes(t *testing.T) {
	small := Entry{Bytes: SegmentBytes / 4}
	large := Entry{Bytes: SegmentBytes/2 + 1}
	for want, entries := range map[int][]Entry{
		0: {small, large},
		1: {large, small},
		2: {small, small},
		4: {small, small, small, small, small},
	} {
		if got := len(mergeable(entries)); got != want {
			t.Errorf("got %d entries, want %d", got, want)
		}
	}
}
