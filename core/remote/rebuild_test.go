package remote

import (
	"fmt"
	"testing"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

func TestRebuild(t *testing.T) {
	// stored is a segment of generation 1. closes is set if it has a producer snapshot.
	type stored struct {
		base, end kafka.Offset
		epoch     kafka.LeaderEpoch
		closes    bool
	}
	for name, c := range map[string]struct {
		segments  []stored
		compacted bool
		want      string
	}{
		"nothing": {nil, false, ""},
		"repeated upload": {[]stored{{0, 2, 1, true}, {0, 2, 1, true}, {2, 4, 1, true}},
			false, "0-2@1 2-4@1 "},
		"partial upload": {[]stored{{0, 1, 1, false}, {1, 2, 1, true}, {2, 4, 1, false}},
			false, "0-1@1 1-2@1 2-4@1 "},
		"reused offsets": {[]stored{{0, 2, 1, true}, {2, 9, 1, true}, {2, 3, 2, true}},
			false, "0-2@1 2-3@2 "},
		"reused to one end": {[]stored{{0, 2, 1, true}, {0, 2, 2, true}, {2, 3, 2, true}},
			false, "0-2@2 2-3@2 "},
		"lost segment": {[]stored{{0, 2, 1, true}, {4, 9, 1, true}},
			false, "0-2@1 gap 2-4@1 4-9@1 "},
		"upload with a gap": {[]stored{{0, 5, 1, true}, {7, 9, 2, true}},
			false, "0-5@1 gap 5-7@1 7-9@2 "},
		"partial rewrite": {[]stored{{0, 3, 1, false}, {3, 6, 1, false}, {0, 2, 2, false}},
			true, "0-3@1 3-6@1 "},
		"rewritten mirror": {[]stored{{0, 2, 1, false}, {2, 4, 1, false}, {0, 4, 1, false}},
			true, "0-4@1 "},
	} {
		w, got := newWorld(t), ""
		w.run(func(t *task.Task) {
			b := w.direct()
			for _, s := range c.segments {
				m := NewManifest(testPartition).Next(Writer{1, s.epoch})
				m.Restart(s.base)
				segment := Segment{Batches: plain(s.base, s.epoch, int(s.end-s.base))}
				if s.closes {
					segment.Producers = snapshot()
				}
				suite.NoError(w, upload(t, b, m, segment))
			}
			suite.NoError(w, b.Rebuild(t, testPartition, c.compacted, 6000))
			m, err := b.Claim(t, restored(1), 2, 6000)
			suite.NoError(w, err)
			entries, err := b.Segments(t, m, 0, -1)
			suite.NoError(w, err)
			for _, e := range entries {
				_, err := b.Download(t, m, e, nil)
				suite.NoError(w, err)
				if e.IsGap() {
					got += "gap "
				}
				got += fmt.Sprintf("%d-%d@%d ", e.Base, e.End, m.EpochAt(e.Base))
			}
		})
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRebuildShortensAnIntactManifest(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		var segments []Segment
		for i := range kafka.Offset(6) {
			segments = append(segments,
				Segment{Batches: plain(i, kafka.LeaderEpoch(i/4), 1), Producers: snapshot()})
		}
		segments[4].Producers = nil
		b, old := w.direct(), w.commit(t, segments...)
		entries, err := b.Segments(t, old, 0, 6)
		suite.NoError(w, err)
		// A lost segment in the middle must not cost the earlier ones.
		suite.NoError(w, b.DeleteAll(t, []string{old.Key(entries[1].Name), old.Key(entries[5].Name)}))
		suite.NoError(w, b.Rebuild(t, testPartition, false, 6000))
		m, err := b.Claim(t, restored(1), 2, 6000)
		suite.NoError(w, err)
		gaps, err := b.Gaps(t, m)
		suite.NoError(w, err)
		if m.Start != 0 || m.End != 5 || len(m.Epochs) != 2 || len(gaps) != 1 || gaps[0].Base != 1 {
			w.Fatalf("got %+v", m)
		}
	})
}
