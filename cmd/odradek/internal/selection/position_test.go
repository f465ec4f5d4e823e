package selection

import (
	"testing"
	"time"
)

func TestResolve(t *testing.T) {
	now := time.UnixMilli(1_000_000)
	for _, c := range []struct {
		text               string
		first, end, byTime int64
		want               int64
		wantErr            bool
	}{
		{text: "earliest", first: 5, end: 9, want: 5},
		{text: "latest", first: 5, end: 9, want: 9},
		{text: "7", first: 5, end: 9, want: 7},
		{text: "9", first: 5, end: 9, want: 9},
		{text: "4", first: 5, end: 9, wantErr: true},
		{text: "10", first: 5, end: 9, wantErr: true},
		{text: "-3", first: 5, end: 9, want: 6},
		{text: "-30", first: 5, end: 9, want: 5},
		{text: "oldest", first: 5, end: 9, want: 5},
		{text: "newest", first: 5, end: 9, want: 9},
		{text: "now", first: 5, end: 9, byTime: 7, want: 7},
		{text: "-0", first: 5, end: 9, want: 9},
		{text: "-1s", first: 5, end: 9, byTime: 6, want: 6},
		{text: "1769882400s", first: 5, end: 9, byTime: 6, want: 6},
		{text: "2026-01-31", first: 5, end: 9, byTime: 6, want: 6},
		{text: "@-1s", first: 5, end: 9, byTime: 8, want: 8},
		{text: "@-1s", first: 5, end: 9, byTime: -1, want: 9},
	} {
		from, err := ParsePosition("--offset", c.text, now)
		if err != nil {
			t.Errorf("%s: %v", c.text, err)
			continue
		}
		got, err := from.Resolve(c.first, c.end, c.byTime)
		if (err != nil) != c.wantErr || !c.wantErr && got != c.want {
			t.Errorf("%s of [%d, %d): got %d, %v, want %d", c.text, c.first, c.end, got, err, c.want)
		}
	}
}
