package jepsen

import (
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/internal/lab/history/recording"
	"odradek/internal/testing/suite"
)

func TestNotes(t *testing.T) {
	long := strings.Repeat("x", 3*noteBytesMax)
	got := slices.Collect(faultNotes(strings.NewReader(" a \r\n\n" + long + "\nb")))
	if want := []string{"a", "", long[:noteBytesMax], "b"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestHealIsNeverAFault(t *testing.T) {
	var file strings.Builder
	r := &recorder{recorder: recording.New(&file, "", func() time.Duration { return 0 })}
	suite.NoError(t, r.Note("pause"), r.Note("Heal"))
	if r.Note("heal") == nil {
		t.Error("a heal without a fault is accepted")
	}
	suite.NoError(t, r.Flush())
	if strings.Count(file.String(), `"fault"`) != 1 || strings.Count(file.String(), `"heal"`) != 1 {
		t.Error(file.String())
	}
}
