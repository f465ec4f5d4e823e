package serve

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/internal/units"
)

// roomPoll is how often a start that waits for room looks whether there is more.
const roomPoll = time.Second

// spaceLogInterval is how often a startup that waits for disk space logs that.
const spaceLogInterval = 30 * time.Second

// spaceWait logs that startup is waiting for disk space, and for how much.
type spaceWait struct {
	log      env.Log
	node     *config.Node
	now      func() time.Time
	loggedAt time.Time
}

func (w *spaceWait) report(free int64, err error) {
	if w.now().Sub(w.loggedAt) < spaceLogInterval {
		return
	}
	w.loggedAt = w.now()
	attrs := []any{"cause", "the disk is full", "directory", w.node.LogDir, "free_bytes", free}
	remedy := "delete files or grow the file system"
	if needed := unallocatedJournalBytes(w.node); needed > free {
		attrs = append(attrs, "needed_bytes", needed)
		remedy = fmt.Sprintf("free at least %s more (the journal takes %s per shard, and shards=%d)",
			units.ByteSize(needed-free), units.ByteSize(journal.StartBytes), w.node.Shards)
	}
	w.log.Error("startup is waiting", append(attrs, "remedy",
		remedy+"; the node starts as soon as there is space, and nothing is lost", "error", err)...)
}

// unallocatedJournalBytes is what the journals need in addition to their existing files.
func unallocatedJournalBytes(node *config.Node) (total int64) {
	files, _ := os.ReadDir(filepath.Join(node.LogDir, "journal")) // may not exist yet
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
	for shard := range node.Shards {
		total += max(0, journal.StartBytes-allocated[shard])
	}
	return total
}

// roomOf is how many bytes a start may use, -1 if nobody knows.
func roomOf(d *diskio.Directory) int64 {
	room, known := d.Room()
	if !known {
		return -1
	}
	return room.Free + room.Aside
}

// awaitRoom waits, after a start that ended with err for want of room, until there is more than
// before or after it: then it is worth another. False: err has another reason, or ctx has ended.
func awaitRoom(ctx context.Context, d *diskio.Directory, before int64, err error,
	report func(free int64, err error)) bool {
	least := min(before, roomOf(d)) // room may have come back since the start failed
	if least < 0 || !diskio.IsFull(err) {
		return false
	}
	for {
		report(roomOf(d), err)
		select {
		case <-ctx.Done():
			return false
		case <-time.After(roomPoll):
		}
		if roomOf(d) > least {
			return true
		}
	}
}

// runWithSpace is run, retried while startup fails on a full disk.
func (r *nodeRun) runWithSpace(ctx context.Context) (err error, stuck bool) {
	wait := &spaceWait{log: r.log.Log, node: &r.node, now: r.console.Now}
	for {
		room := roomOf(r.directory)
		if err, stuck = r.run(ctx); r.log.served.Load() {
			return err, stuck
		}
		if !awaitRoom(ctx, r.directory, room, err, wait.report) {
			break
		}
	}
	if ctx.Err() != nil && diskio.IsFull(err) && !stuck {
		r.log.milestone("stopped while waiting for disk space")
		return nil, false
	}
	return err, stuck
}
