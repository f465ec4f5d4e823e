package main

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"odradek/core/env"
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
		if awaitRoom(ctx, d, roomOf(d), c.reason, func(err error) { told = err.Error() }) {
			t.Errorf("%v: there is more room, after no time", c.reason)
		}
		if waits := strings.Contains(told, "starts as soon as"); waits != c.waits {
			t.Errorf("%v: waits %t, want %t (%s)", c.reason, waits, c.waits, told)
		}
	}
	full := fmt.Errorf("open: %w (%w)", env.ErrNoSpace, syscall.ENOSPC)
	if !awaitRoom(t.Context(), d, 0, full, func(error) {}) {
		t.Error("room that came back right after the start had failed is not seen")
	}
}
