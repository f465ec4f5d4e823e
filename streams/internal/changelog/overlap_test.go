package changelog

import (
	"maps"
	"slices"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestStateFromAnotherHistoryIsDiscarded(t *testing.T) {
	type write struct{ key, value string }
	lost := []write{{"a", "2"}, {"b", ""}, {"a", "3"}}
	for _, c := range []struct {
		name     string
		instead  []write // the records that follow the backup in the restored cluster
		discards int
	}{
		{"the same records", lost, 0},
		{"the same records and more", append(slices.Clone(lost), write{"a", "4"}), 0},
		{"another value", []write{{"a", "2"}, {"b", ""}, {"a", "9"}}, 1},
		{"other keys", []write{{"x", "1"}, {"y", "1"}, {"z", "1"}, {"z", "2"}}, 1},
		{"another deletion", []write{{"a", "2"}, {"b", ""}, {"a", ""}}, 1},
	} {
		for _, global := range []bool{false, true} {
			m := newModel(t)
			m.global, m.active = global, !global
			m.restart()
			for range 2 * overlapOffsets {
				m.write("a", "1")
				m.write("b", "1")
			}
			end, rows := m.end, maps.Clone(m.rows)
			for _, w := range lost {
				m.write(w.key, w.value)
			}
			suite.NoError(m.t, m.catchUp(0))
			m.records, m.end, m.rows = m.records[:end], end, rows
			for _, w := range c.instead {
				m.write(w.key, w.value)
			}
			m.restart()
			if suite.NoError(m.t, m.catchUp(0)); m.discards != c.discards {
				t.Errorf("%s, global %v: %d discards, want %d", c.name, global, m.discards, c.discards)
			}
		}
	}
}
