package admin

import "testing"

func TestResetResolves(t *testing.T) {
	s := partitionOffsets{start: 10, end: 50, byTime: 30, committed: 20}
	none := partitionOffsets{start: 10, end: 50, byTime: -1, committed: -1}
	for _, c := range []struct {
		rule ResetRule
		at   partitionOffsets
		want int64
		note string
	}{
		{ResetRule{Kind: ResetToEarliest}, s, 10, ""},
		{ResetRule{Kind: ResetToLatest}, s, 50, ""},
		{ResetRule{Kind: ResetToCurrent}, s, 20, ""},
		{ResetRule{Kind: ResetToCurrent}, none, 50, "no committed offset; using the end offset 50"},
		{ResetRule{ResetToOffset, 15}, s, 15, ""},
		{ResetRule{ResetToOffset, 50}, s, 50, ""},
		{ResetRule{ResetToOffset, 51}, s, 50, "offset 51 is out of range; using the end offset 50"},
		{ResetRule{ResetToOffset, 9}, s, 10, "offset 9 is out of range; using the log start offset 10"},
		{ResetRule{ResetToListed, 33}, s, 33, ""},
		{ResetRule{ResetToTail, 5}, s, 45, ""},
		{ResetRule{ResetToTail, 500}, s, 10, ""},
		{ResetRule{ResetToTime, 1}, s, 30, ""},
		{ResetRule{ResetToTime, 1}, none, 50, ""},
		{ResetRule{ResetByShift, 5}, s, 25, ""},
		{ResetRule{ResetByShift, -5}, s, 15, ""},
		{ResetRule{ResetByShift, -500}, s, 10,
			"offset -480 is out of range; using the log start offset 10"},
		{ResetRule{ResetByShift, 1<<63 - 1}, s, 50,
			"offset 9223372036854775807 is out of range; using the end offset 50"},
	} {
		got, note, err := c.rule.resolve(c.at)
		if err != nil || got != c.want || note != c.note {
			t.Errorf("%v: got %d, %q, %v, want %d, %q", c.rule, got, note, err, c.want, c.note)
		}
	}
	if got, _, err := (ResetRule{ResetByShift, 1}).resolve(none); err == nil {
		t.Errorf("a shift without a committed offset returned %d", got)
	}
}

func TestResetRejectsATimeAsAnOffset(t *testing.T) {
	for offsetAndEnd, want := range map[[2]int64]bool{{1769882400, 50}: true,
		{1769882400000, 50}: true, {1769882400, 1700000000}: false, {9999999999, 50}: false,
		{1e9, 50}: false, {1<<31 - 1, 50}: false} {
		err := ResetRule{ResetToOffset, offsetAndEnd[0]}.checkNotATime(offsetAndEnd[1])
		if (err != nil) != want {
			t.Errorf("%d: got %v", offsetAndEnd, err)
		}
	}
}
