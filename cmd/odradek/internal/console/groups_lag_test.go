package console

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/client/admin/lag"
)

func TestFigures(t *testing.T) {
	now, down := time.Unix(100, 0), kerr.LeaderNotAvailable
	old := now.Add(-time.Minute)
	for total, want := range map[lag.Total]figures{
		{Lag: -1}:                            {"–", "–", -1, -1},
		{}:                                   {"0", "0 s", 0, 0},
		{Lag: 1200, Oldest: old}:             {"1,200", "1 min", 1200, 60000},
		{Lag: 1, Oldest: now.Add(time.Hour)}: {"1", "0 s", 1, 0},
		{Lag: 5, AgeErr: down}:               {"5", "–", 5, -1},
		{Err: down, AgeErr: down}:            {"–", "–", -1, -1},

		{Lag: 5, Oldest: old, Err: down, AgeErr: down}:   {"≥ 5", "≥ 1 min", -1, -1},
		{Lag: 5, Oldest: old, AgeErr: lag.ErrAgeSkipped}: {"5", "≥ 1 min", 5, 60000},
	} {
		if got := newFigures(total, now); got != want {
			t.Errorf("%+v: got %v, want %v", total, got, want)
		}
	}
}

func TestPlanEncoding(t *testing.T) {
	offsets, err := decodePlan(encodePlan([]admin.OffsetReset{
		{Topic: "a", Committed: -1}, {Topic: "b", Partition: 3, Offset: math.MaxInt64}}))
	if err != nil || len(offsets) != 2 || offsets["b"][3].At != math.MaxInt64 {
		t.Errorf("got %v, %v", offsets, err)
	}
	tooLong := strings.Repeat("a 0 0 0,", resetPartitionsMax) + "a 0 0 0"
	for _, text := range []string{"", "a 0 0", "a 0 0 -1", "a -1 0 0", "a 4294967296 0 0", tooLong} {
		if _, err := decodePlan(text); err == nil {
			t.Errorf("accepted %.20q", text)
		}
	}
}

func TestPreview(t *testing.T) {
	for data, want := range map[string]string{
		"a\nb": "a\nb", "\x00\x01": "0x0001", "\xff": "0xff",
		strings.Repeat("😀", 121): strings.Repeat("😀", 120) + "…",
	} {
		if got := preview([]byte(data)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
