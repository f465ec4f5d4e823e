package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"odradek/core/base/units"
	"odradek/core/env"
	"odradek/diskio"
	"odradek/netio/wait"
)

// While startup waits for disk space, it checks the free space and logs a message at these
// intervals.
const (
	spacePollInterval = time.Second
	spaceLogInterval  = 30 * time.Second
)

// journalStartFiles is the number of files with which a journal opens.
const journalStartFiles = 2

// The remedies for a lack of inodes and of descriptors.
const (
	inodesRemedy      = "delete topics or unrelated files, or grow the file system; see df -i"
	descriptorsRemedy = "raise the limit on open files (ulimit -n, LimitNOFILE, fs.file-max), or " +
		"find out what else holds descriptors"
)

// spaceWait waits for free space between startup attempts.
type spaceWait struct {
	Directories []*diskio.Directory
	// Journals returns the number of journals in a directory, and the size of their files.
	Journals func(path string) (count int, fileBytes int64)
	Log      env.Log
	loggedAt time.Time
}

// Available returns how many bytes startup may use in each directory, or -1 where the file system
// does not report it.
func (w *spaceWait) Available() (bytes []int64) {
	for i, d := range w.Directories {
		bytes = append(bytes, -1)
		if space, known := d.Space(); known {
			bytes[i] = space.Free + space.Reserve
		}
	}
	return bytes
}

// Await reports whether to retry a startup that failed with err. before is the result of Available
// before that attempt. If a disk was full, Await waits until ctx is done, or until a directory has
// more space than it had either before or right after the attempt, and enough for its journals. A
// lack of inodes or descriptors is retried after a pause.
func (w *spaceWait) Await(ctx context.Context, before []int64, err error) bool {
	switch {
	case errors.Is(err, env.ErrNoInodes):
		return w.pause(ctx, env.ErrNoInodes, inodesRemedy, err)
	case errors.Is(err, env.ErrNoDescriptors):
		return w.pause(ctx, env.ErrNoDescriptors, descriptorsRemedy, err)
	}
	after := w.Available() // space may have been freed since the failure
	if slices.Max(after) < 0 || !diskio.IsFull(err) {
		return false
	}
	for {
		w.report(time.Now(), w.Available(), err)
		if !wait.Sleep(ctx, spacePollInterval) {
			return false
		}
		for i, bytes := range w.Available() {
			needed := w.unallocatedJournalBytes(w.Directories[i].Path())
			if bytes > min(before[i], after[i]) && bytes >= needed {
				return true
			}
		}
	}
}

// pause logs why startup is waiting, and sleeps for the poll interval. It returns false if ctx is
// done.
func (w *spaceWait) pause(ctx context.Context, cause error, remedy string, err error) bool {
	if now := time.Now(); now.Sub(w.loggedAt) >= spaceLogInterval {
		w.loggedAt = now
		w.Log.Error("startup is waiting", "cause", cause, "remedy",
			remedy+"; the node keeps trying, and nothing is lost", "error", err)
	}
	return wait.Sleep(ctx, spacePollInterval)
}

// report logs the directory that lacks the most space.
func (w *spaceWait) report(now time.Time, available []int64, err error) {
	if now.Sub(w.loggedAt) < spaceLogInterval {
		return
	}
	w.loggedAt = now
	var path string
	var free, needed int64
	for i, d := range w.Directories {
		bytes := w.unallocatedJournalBytes(d.Path())
		if available[i] >= 0 && (path == "" || bytes-available[i] > needed-free) {
			path, free, needed = d.Path(), available[i], bytes
		}
	}
	attrs := []any{"cause", "the disk is full", "directory", path, "free_bytes", free}
	remedy := "delete files or grow the file system"
	if needed > free {
		attrs = append(attrs, "needed_bytes", needed)
		count, fileBytes := w.Journals(path)
		remedy = fmt.Sprintf("free at least %s more (the journal takes %s per shard, and shards=%d)",
			units.ByteSize(needed-free), units.ByteSize(journalStartFiles*fileBytes), count)
	}
	w.Log.Error("startup is waiting", append(attrs, "remedy",
		remedy+"; the node starts as soon as there is space, and nothing is lost", "error", err)...)
}

// unallocatedJournalBytes returns the space that the journals need beyond their existing files.
func (w *spaceWait) unallocatedJournalBytes(dir string) (total int64) {
	files, _ := os.ReadDir(filepath.Join(dir, "journal")) // may not exist yet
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
	count, fileBytes := w.Journals(dir)
	for shard := range count {
		total += max(0, journalStartFiles*fileBytes-allocated[shard])
	}
	return total
}
