package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/env"
	"odradek/diskio"
	"odradek/node/logdir"
)

func newSpaceWait(t *testing.T, lines *[]string) *spaceWait {
	d, err := logdir.Open(t.Context(), t.TempDir(), diskio.Options{NoReserve: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return &spaceWait{Directories: []*diskio.Directory{d},
		Journals: func(string) (int, int64) { return 2, 64 << 20 },
		Log: func(_ env.Level, _ string, attrs ...any) {
			*lines = append(*lines, fmt.Sprint(attrs))
		}}
}

// TestFullDisk in jepsen/live covers a disk that is really full.
func TestStartupWaitsOnlyOnAFullDisk(t *testing.T) {
	var lines []string
	w := newSpaceWait(t, &lines)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	full := fmt.Errorf("open: %w (%w)", env.ErrNoSpace, syscall.ENOSPC)
	noFiles := fmt.Errorf("open: %w (%w)", env.ErrNoSpace, syscall.EMFILE)
	for _, cause := range []error{nil, env.ErrIO, noFiles, full} {
		if retry := w.Await(ctx, w.Available(), cause); retry || (lines != nil) != (cause == full) {
			t.Errorf("%v: retry %t, logged %q", cause, retry, lines)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		if !w.Await(t.Context(), []int64{0}, full) {
			t.Error("space that was freed right after the failure was not noticed")
		}
		w.Journals = func(string) (int, int64) { return 1, 1 << 60 }
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if w.Await(ctx, []int64{0}, full) {
			t.Error("startup is retried although the journal cannot fit")
		}
	})
}

func TestSpaceWaitRepeatsHowMuchIsNeeded(t *testing.T) {
	var lines []string
	w, now := newSpaceWait(t, &lines), time.Now()
	dir := w.Directories[0].Path() + "/journal"
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(dir+"/0-1", nil, 0o600),
		os.Truncate(dir+"/0-1", 64<<20)); err != nil {
		t.Fatal(err)
	}
	for i := range time.Duration(61) {
		w.report(now.Add(i*time.Second), []int64{61 << 20}, env.ErrNoSpace)
	}
	if len(lines) != 3 {
		t.Fatalf("want 3 lines in 61 seconds, got %q", lines)
	}
	for _, want := range []string{"needed_bytes 201326592", "at least 131", "starts as soon as"} {
		if !strings.Contains(lines[2], want) {
			t.Errorf("no %q in %s", want, lines[2])
		}
	}
}

func TestStartupRetriesWithoutInodesOrDescriptors(t *testing.T) {
	for cause, remedy := range map[error]string{env.ErrNoInodes: "df -i",
		env.ErrNoDescriptors: "ulimit -n"} {
		var lines []string
		w := newSpaceWait(t, &lines)
		synctest.Test(t, func(t *testing.T) {
			if !w.Await(t.Context(), w.Available(), fmt.Errorf("create: %w", cause)) ||
				len(lines) != 1 || !strings.Contains(lines[0], remedy) {
				t.Errorf("%v: logged %q", cause, lines)
			}
		})
	}
}
