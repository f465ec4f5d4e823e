package logdir

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/diskio"
	"odradek/internal/units"
)

// While startup waits for disk space, it checks and logs at these intervals.
const (
	spacePollInterval = time.Second
	spaceLogInterval  = 30 * time.Second
)

// SpaceWait waits for free space between startup attempts.
type SpaceWait struct {
	Directory *diskio.Directory
	Shards    int
	Log       env.Log
	loggedAt  time.Time
}

// Available returns how many bytes startup may use, or -1 if the file system does not report it.
func (w *SpaceWait) Available() int64 {
	space, known := w.Directory.Room()
	if !known {
		return -1
	}
	return space.Free + space.Aside
}

// Await reports whether to retry a startup that failed with err. If the disk was full, it waits
// until ctx is done or more space is available than before or after that attempt.
func (w *SpaceWait) Await(ctx context.Context, before int64, err error) bool {
	least := min(before, w.Available()) // space may have been freed since the failure
	if least < 0 || !diskio.IsFull(err) {
		return false
	}
	for {
		w.report(time.Now(), w.Available(), err)
		select {
		case <-ctx.Done():
			return false
		case <-time.After(spacePollInterval):
		}
		if w.Available() > least {
			return true
		}
	}
}

func (w *SpaceWait) report(now time.Time, free int64, err error) {
	if now.Sub(w.loggedAt) < spaceLogInterval {
		return
	}
	w.loggedAt = now
	attrs := []any{"cause", "the disk is full", "directory", w.Directory.Path(), "free_bytes", free}
	remedy := "delete files or grow the file system"
	if needed := w.unallocatedJournalBytes(); needed > free {
		attrs = append(attrs, "needed_bytes", needed)
		remedy = fmt.Sprintf("free at least %s more (the journal takes %s per shard, and shards=%d)",
			units.ByteSize(needed-free), units.ByteSize(journal.StartBytes), w.Shards)
	}
	w.Log.Error("startup is waiting", append(attrs, "remedy",
		remedy+"; the node starts as soon as there is space, and nothing is lost", "error", err)...)
}

// unallocatedJournalBytes returns the space that the journals need beyond their existing files.
func (w *SpaceWait) unallocatedJournalBytes() (total int64) {
	files, _ := os.ReadDir(filepath.Join(w.Directory.Path(), "journal")) // may not exist yet
	allocated := map[int]int64{}
	for _, file := range files {
		var shard, number int
		if _, err := fmt.Sscanf(file.Name(), "%d-%d", &shard, &number); err != nil {
			continue
		}
		if info, err := file.Info(); err == nil {
			allocated[shard] += info.Size()
		}
	}
	for shard := range w.Shards {
		total += max(0, journal.StartBytes-allocated[shard])
	}
	return total
}
