package log

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/filename"
)

// Large batches bypass the journal, which gets only their headers (bypass.go). A commit writes its
// journal frame and syncs the segments of those batches concurrently, so a crash can leave a
// complete last frame whose batches never reached the disk. Recovery reads each batch to decide
// what to do with the commit:
//
//	the batch                                  cause        the commit
//	is intact                                               is replayed
//	is too short, or has new blank sectors     torn write   is discarded: it was not acknowledged
//	is invalid in any other way                corruption   is replayed; see corruption.go
//
// An appended sector that did not reach the device reads as zeros. Records can contain zeros too,
// so the journal entry stores the number of all-zero (blank) sectors in the original batch. Any
// more than that are new blank sectors.
//
// Stale blocks that a file system exposes after a power loss, as ext4 can with data=writeback,
// therefore count as corruption.

// unsyncedHeaderSize is the data size of a journal.UnsyncedHeader entry: the batch header, then
// the result of batchfile.BlankSectors as a little-endian uint32.
const unsyncedHeaderSize = batch.HeaderSize + 4

// lastCommits are the commits that a crash may have interrupted, at most one per shard.
type lastCommits struct {
	entries    []journal.Entry
	tornShards []int
}

// hold saves an entry that is in doubt until resolveCommits.
func (c *lastCommits) hold(e journal.Entry) {
	e.Data = bytes.Clone(e.Data)
	c.entries = append(c.entries, e)
}

// discards reports whether an entry is part of a torn commit.
func (c *lastCommits) discards(e *journal.Entry) bool {
	return e.InDoubt && slices.Contains(c.tornShards, e.Shard)
}

// resolveCommits checks which of the held commits are torn, and passes the entries of the other
// commits to survey.
func (r *recovery) resolveCommits() error {
	for _, e := range r.last.entries {
		l, _ := r.logs.Get(e.Log)
		if e.Kind != journal.UnsyncedHeader || l == nil || l.Dir == "" || r.last.discards(&e) {
			continue
		}
		name := filename.Of(l.Dir, e.Base, filename.LogSuffix)
		torn, err := r.resolveBatch(l, name, &e)
		if err != nil {
			return fmt.Errorf("check the last commit to %s: %w", name, err)
		}
		if torn {
			r.last.tornShards = append(r.last.tornShards, e.Shard)
			r.found.TornSegments = append(r.found.TornSegments, name)
		}
	}
	for _, e := range r.last.entries {
		if r.last.discards(&e) {
			continue
		}
		e.InDoubt = false
		if err := r.survey(e); err != nil {
			return err
		}
	}
	return nil
}

// resolveBatch reports whether the batch of an UnsyncedHeader entry is torn, and makes it durable
// if it is intact. Corruption that a crash cannot cause is left for replay and verification to
// report.
func (r *recovery) resolveBatch(l *RecoveredLog, name string, e *journal.Entry) (bool, error) {
	header, size, err := headerOf(e)
	if err != nil {
		return false, err
	}
	file, err := r.disk.Open(name)
	if errors.Is(err, env.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer func() { _ = file.Close() }() // ignore the error: Sync, below, reports write errors
	if file.Size() < int64(e.Position)+size {
		return file.Size() >= l.syncedBytes(), nil
	}
	b := make(batch.Batch, size)
	if _, err := file.ReadAt(r.task, b, e.Position); err != nil {
		return false, err
	}
	if !bytes.HasPrefix(b, header) || b.Check() != nil {
		blank := binary.LittleEndian.Uint32(e.Data[len(header):])
		return batchfile.BlankSectors(b, e.Position) > blank, nil
	}
	// Rewrite the batch before syncing it. If the last run's sync failed, the cached pages are marked
	// clean although the device lacks them, and a sync alone would skip them.
	if err := file.WriteAt(b, e.Position); err != nil {
		return false, err
	}
	return false, file.Sync(r.task)
}

// syncedBytes returns the minimum size, after a crash, of the segment with the durable point.
func (r *RecoveredLog) syncedBytes() int64 {
	if r.bypassed > r.state.SyncedSequence {
		return r.bypassedTo
	}
	return r.state.Durable.Position
}
