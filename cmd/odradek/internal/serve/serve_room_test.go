package serve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/diskio"
)

// TestAwaitRoom: only a start that found the disk full waits, and says why. That it goes on
// when there is room is in TestFullDisk of jepsen/live.
func TestAwaitRoom(t *testing.T) {
	d, err := diskio.Open(t.TempDir(), diskio.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	for _, c := range []struct {
		reason error
		waits  bool
	}{
		{nil, false},
		{env.ErrIO, false},
		{fmt.Errorf("open: %w (%w)", env.ErrNoSpace, syscall.EMFILE), false},
		{fmt.Errorf("open: %w (%w)", env.ErrNoSpace, syscall.ENOSPC), true},
	} {
		told := ""
		if awaitRoom(ctx, d, roomOf(d), c.reason, func(_ int64, err error) { told = err.Error() }) {
			t.Errorf("%v: there is more room, after no time", c.reason)
		}
		if waits := told != ""; waits != c.waits {
			t.Errorf("%v: waits %t, want %t (%s)", c.reason, waits, c.waits, told)
		}
	}
	full := fmt.Errorf("open: %w (%w)", env.ErrNoSpace, syscall.ENOSPC)
	if !awaitRoom(t.Context(), d, 0, full, func(int64, error) {}) {
		t.Error("room that came back right after the start had failed is not seen")
	}
}

func TestAWaitForSpaceRepeatsHowMuchIsNeeded(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	if err := errors.Join(os.Mkdir(dir+"/journal", 0o700),
		os.WriteFile(dir+"/journal/0-1", nil, 0o600),
		os.Truncate(dir+"/journal/0-1", 64<<20)); err != nil {
		t.Fatal(err)
	}
	var lines []string
	w := &spaceWait{node: &config.Node{LogDir: dir, Shards: 2}, now: func() time.Time { return now },
		log: func(_ env.Level, _ string, attrs ...any) { lines = append(lines, fmt.Sprint(attrs)) }}
	for range 61 {
		w.report(61<<20, env.ErrNoSpace)
		now = now.Add(time.Second)
	}
	if len(lines) != 3 {
		t.Fatalf("want 3 lines in 61 seconds, got %q", lines)
	}
	clitest.ExpectText(t, lines[2], "needed_bytes 201326592", "at least 131", "starts as soon as")
}
