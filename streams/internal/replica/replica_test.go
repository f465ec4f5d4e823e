package replica

import (
	"strings"
	"testing"
	"time"

	"odradek/streams/state"
)

func TestUnusableState(t *testing.T) {
	const logStartOffset, target, old = 10, 100, 13 * time.Hour
	for _, c := range []struct {
		name                 string
		offset, committedEnd int64
		age                  time.Duration
		want                 string
	}{
		{"empty", 0, 0, old, ""},
		{"behind", 50, 99, time.Hour, ""},
		{"before the log", 9, 0, 0, "outside"},
		{"after the log", 101, 0, 0, "outside"},
		{"old and behind", 50, 99, old, "tombstones"},
		{"old and complete", 100, 0, old, ""},
		{"old, missing a marker", 99, 99, old, ""},
		{"old, missing a record", 99, 100, old, "tombstones"},
	} {
		l := changelog{
			checkpoint: state.Checkpoint{Offset: c.offset}, committedEnd: c.committedEnd, target: target}
		got := l.unusable(logStartOffset, time.UnixMilli(0).Add(c.age))
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
