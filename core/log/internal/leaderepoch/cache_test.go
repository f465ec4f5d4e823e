package leaderepoch

import (
	"testing"

	"odradek/core/kafka"

	"github.com/google/go-cmp/cmp"
)

func TestAssignKeepsOrder(t *testing.T) {
	known := []Entry{{2, 0}, {5, 10}, {7, 20}}
	tests := []struct {
		name  string
		epoch kafka.LeaderEpoch
		at    kafka.Offset
		want  []Entry
	}{
		{"none", -1, 30, known},
		{"the same", 7, 30, known},
		{"the same, where it begins", 7, 20, known},
		{"the same, earlier", 7, 15, []Entry{{2, 0}, {5, 10}, {7, 15}}},
		{"a newer one", 9, 30, []Entry{{2, 0}, {5, 10}, {7, 20}, {9, 30}}},
		{"a newer one, where one without a batch began", 9, 20, []Entry{{2, 0}, {5, 10}, {9, 20}}},
		{"a newer one, before others", 9, 5, []Entry{{2, 0}, {9, 5}}},
		{"an older one that was overtaken without a batch", 5, 20, []Entry{{2, 0}, {5, 10}}},
		{"one in between", 6, 20, []Entry{{2, 0}, {5, 10}, {6, 20}}},
		{"the oldest", 2, 30, []Entry{{2, 0}}},
		{"older than all", 1, 0, []Entry{{1, 0}}},
	}
	for _, test := range tests {
		e := Cache{Entries: append([]Entry(nil), known...)}
		e.assign(test.epoch, test.at)
		if diff := cmp.Diff(test.want, e.Entries); diff != "" {
			t.Errorf("%s: %s", test.name, diff)
		}
	}
}

func TestTruncate(t *testing.T) {
	known := []Entry{{2, 0}, {5, 10}, {7, 20}}
	for at, want := range map[kafka.Offset][]Entry{
		0: known, 5: {{2, 5}, {5, 10}, {7, 20}}, 10: {{5, 10}, {7, 20}}, 25: {{7, 25}},
	} {
		e := Cache{Entries: append([]Entry(nil), known...)}
		e.TruncateFromStart(at)
		if diff := cmp.Diff(want, e.Entries); diff != "" {
			t.Errorf("start at %d: %s", at, diff)
		}
	}
	for at, want := range map[kafka.Offset][]Entry{
		30: known, 20: known[:2], 15: known[:2], 10: known[:1], 0: {},
	} {
		e := Cache{Entries: append([]Entry(nil), known...)}
		e.TruncateFromEnd(at)
		if diff := cmp.Diff(want, e.Entries); diff != "" {
			t.Errorf("end at %d: %s", at, diff)
		}
	}
}

// The leader of epoch 14 writes nothing, and then becomes a follower. The next batch that it
// fetches is at offset 427, because compaction has removed 424 to 426. Those offsets must still
// belong to epoch 13, not 14.
func TestGapIsNotAssignedToEmptyEpoch(t *testing.T) {
	var e Cache
	e.Extend(0, 13, 0)
	e.Begin(14, 424)
	e.Extend(424, 16, 427)
	if epoch, end := e.EndOffsetFor(13, 428); epoch != 13 || end != 427 || e.At(426) != 13 {
		t.Errorf("epoch %d ends at %d, in %v", epoch, end, e.Entries)
	}
}
