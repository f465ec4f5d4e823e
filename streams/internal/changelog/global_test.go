package changelog

import (
	"bytes"
	"strconv"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams/internal/graph"
	"odradek/streams/state"
)

// lowerCase is the schema of a codec that reads keys in any case.
type lowerCase struct{ calls *int }

func (s lowerCase) NormalizeKey(key []byte) []byte {
	*s.calls++
	return bytes.ToLower(key)
}

// upperCase is another spelling of the same codec.
type upperCase struct{}

func (upperCase) NormalizeKey(key []byte) []byte { return bytes.ToUpper(key) }
func (upperCase) HasSpellings() bool             { return true }

func TestGlobalStoreWithOtherSpellingsIsRestoredAgain(t *testing.T) {
	for key, wantDiscards := range map[string]int{"key": 0, "KEY": 1} {
		m, calls := newModel(t), 0
		m.files = nil
		run := func(schema any) {
			if m.store != nil {
				m.restorer.Unfollow(m.store)
			}
			var err error
			spec := &graph.Store{Changelog: "log", Global: true, Schema: schema}
			m.store, err = Open(m, state.Location{}, spec, m.restorer.Topics())
			suite.NoError(m.t, err)
			suite.NoError(m.t, m.restorer.Follow(m.store))
			for progress := true; progress; suite.NoError(m.t, err) {
				progress, err = m.restorer.Poll(0)
			}
			suite.NoError(m.t, m.restorer.Follow(m.store))
		}
		m.write(key, "1")
		run(nil)
		// The first release writes keys as they are, and does not know the mark.
		unmark := []state.Change{{Key: checkpointKey(normalizedMark)}}
		suite.NoError(m.t, m.files.Apply(unmark, m.files.Checkpoint()))
		for i := range 2 * overlapOffsets {
			m.write(strconv.Itoa(i), "2")
		}
		run(lowerCase{&calls})
		if value, _, _ := m.store.Get([]byte("key")); string(value) != "1" || m.discards != wantDiscards {
			t.Errorf("%s: the value is %q after %d discards", key, value, m.discards)
		}
		calls = 0
		if run(lowerCase{&calls}); calls > overlapOffsets {
			t.Errorf("%s: the next start has read %d keys, want only the overlap", key, calls)
		}
		later := m.files.Checkpoint()
		later.Time++
		suite.NoError(m.t, m.files.Apply(nil, later))
		if run(lowerCase{&calls}); m.discards != wantDiscards+1 {
			t.Errorf("%s: the store is kept after the first release has written to it", key)
		}
		run(upperCase{})
		run(upperCase{})
		if value, _, _ := m.store.Get([]byte("KEY")); len(value) == 0 || m.discards != wantDiscards+2 {
			t.Errorf("%s: %d discards after the codec's spelling has changed", key, m.discards)
		}
	}
}
