package partitions

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/base/opaque"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/order"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica"
)

// A restarted leader cannot compute its high watermark until every ISR and ELR member has fetched,
// so a broker of a cluster checkpoints the high watermarks. The main file covers all shards. It
// holds big-endian watermarkEntry values followed by their CRC-32. A checkpoint is only a lower
// bound, and may be stale or missing.
//
// If only a few partitions have changed, their entries are written to the recent file instead. It
// has the same format and overrides the main file.
const (
	recentFileName     = watermarksFileName + "-recent"
	watermarksFileName = "odradek.high-watermarks"
	watermarksInterval = 5 * time.Second
	// The recent file is used while the main file has at least recentDivisor times as many entries as
	// the recent file would have.
	recentDivisor = 4
)

type watermarkEntry struct {
	Partition  kafka.TopicPartition
	Checkpoint replica.Checkpoint
}

// watermarks is a shard's state of the high watermark checkpoint.
type watermarks struct {
	// loaded is the checkpoint at startup. All shards share it, read-only.
	loaded map[kafka.TopicPartition]replica.Checkpoint
	// The remaining fields are used only on shard 0. stored is the number of entries in the main file,
	// or 0 if the next checkpoint must replace it.
	stored int
	// recent holds the checkpoints that have changed since the main file was written. dirty is set
	// while some changes are in neither file.
	recent opaque.Map[kafka.TopicPartition, replica.Checkpoint]
	dirty  bool
	// writing locks the files.
	writing bool
	written task.Signal
}

// CheckpointsWatermarks reports whether the node keeps a high watermark checkpoint.
func (tbl *Table) CheckpointsWatermarks() bool { return tbl.Node.Cluster != nil && tbl.IsBroker() }

// LoadWatermarks reads the checkpoint, on shard 0.
func (tbl *Table) LoadWatermarks(t *task.Task) map[kafka.TopicPartition]replica.Checkpoint {
	if !tbl.CheckpointsWatermarks() {
		return nil
	}
	tbl.store.Metadata.Guard(watermarksFileName, tbl.scrubWatermarks)
	loaded := map[kafka.TopicPartition]replica.Checkpoint{}
	for _, name := range []string{watermarksFileName, recentFileName} {
		entries, err := readWatermarks(t, tbl.World.Disk, name)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			tbl.World.Log.Warn("ignoring the high watermark checkpoint", "error", err,
				"remedy", "start the other replicas if committed records are unreadable")
		}
		for _, e := range entries {
			loaded[e.Partition] = e.Checkpoint
		}
	}
	return loaded
}

func readWatermarks(t *task.Task, disk env.Disk, name string) ([]watermarkEntry, error) {
	file, err := disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data := make([]byte, file.Size())
	if _, err := file.ReadAt(t, data, 0); err != nil {
		return nil, err
	}
	end, size := len(data)-crc32.Size, binary.Size(watermarkEntry{})
	if end < 0 || end%size != 0 ||
		crc32.ChecksumIEEE(data[:end]) != binary.BigEndian.Uint32(data[end:]) {
		return nil, fmt.Errorf("%w: %s", log.ErrCorrupt, name)
	}
	entries := make([]watermarkEntry, end/size)
	_, err = binary.Decode(data[:end], binary.BigEndian, entries)
	return entries, err
}

// scrubWatermarks verifies both files, and writes a full checkpoint if one is corrupt or missing.
func (tbl *Table) scrubWatermarks(t *task.Task) (corrupt bool, _ error) {
	w := &tbl.watermarks
	for _, name := range []string{watermarksFileName, recentFileName} {
		needed := name == watermarksFileName && w.stored > 0
		switch _, err := readWatermarks(t, tbl.World.Disk, name); {
		case errors.Is(err, env.ErrNotExist):
			corrupt = corrupt || needed
		case errors.Is(err, log.ErrCorrupt), errors.Is(err, env.ErrIO):
			corrupt = true
		case err != nil:
			return false, err
		}
	}
	if !corrupt {
		return false, nil
	}
	w.awaitIdle(t)
	w.stored, w.dirty = 0, true
	return true, tbl.StoreWatermarks(t)
}

func (w *watermarks) awaitIdle(t *task.Task) {
	for w.writing {
		// Wait cannot fail without a deadline.
		_ = w.written.Wait(t, kafka.Never, "the high watermark checkpoint")
	}
}

// WatermarksLoop checkpoints the high watermarks periodically, on shard 0. The shutdown writes the
// last checkpoint.
func (tbl *Table) WatermarksLoop(t *task.Task) {
	for t.Sleep(watermarksInterval); !tbl.Stopping; t.Sleep(watermarksInterval) {
		if err := tbl.StoreWatermarks(t); err != nil {
			tbl.DiskFailed(err)
			return
		}
	}
}

// StoreWatermarks replaces the checkpoint if it has changed. If the disk is full, it logs a warning
// and keeps the previous checkpoint.
func (tbl *Table) StoreWatermarks(t *task.Task) error {
	if !tbl.CheckpointsWatermarks() || !tbl.Serving {
		return nil
	}
	w := &tbl.watermarks
	w.awaitIdle(t)
	w.writing = true
	err := tbl.writeWatermarks(t)
	w.writing = false
	w.written.Broadcast()
	if shard.IsFullDisk(err) {
		tbl.World.Log.Warn("cannot checkpoint high watermarks", "error", err, "remedy", "free disk space")
		return nil
	}
	return err
}

func (tbl *Table) writeWatermarks(t *task.Task) error {
	w := &tbl.watermarks
	if tbl.Stopping { // a clean shutdown leaves only the main file
		return tbl.writeAllWatermarks(t)
	}
	changed := tbl.collectWatermarks(t, (*Table).changedWatermarks)
	if w.dirty = w.dirty || len(changed) > 0; !w.dirty {
		return nil
	}
	divisor := tbl.World.Limit("checkpointed high watermarks per changed one", 1, recentDivisor)
	split := w.stored > 0 && (w.recent.Len()+len(changed))*divisor <= w.stored
	tbl.World.Trace.Sometimes("only the changed high watermarks are checkpointed", split)
	if !split {
		return tbl.writeAllWatermarks(t)
	}
	for _, e := range changed {
		w.recent.Put(e.Partition, e.Checkpoint)
	}
	entries := make([]watermarkEntry, 0, w.recent.Len())
	for id, c := range w.recent.Entries() {
		entries = append(entries, watermarkEntry{id, c})
	}
	if err := tbl.replaceWatermarks(t, recentFileName, entries); err != nil {
		return err
	}
	w.dirty = false
	return nil
}

// writeAllWatermarks replaces the main file and then removes the recent file. A crash in between
// leaves each partition with its previous checkpoint or the new one.
func (tbl *Table) writeAllWatermarks(t *task.Task) error {
	w, disk := &tbl.watermarks, tbl.World.Disk
	w.stored = 0
	entries := tbl.collectWatermarks(t, (*Table).allWatermarks)
	if err := tbl.replaceWatermarks(t, watermarksFileName, entries); err != nil {
		return err
	}
	err := disk.Remove(recentFileName)
	if err == nil {
		err = disk.SyncDir(t, "")
	}
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	w.stored, w.dirty = len(entries), false
	w.recent = order.NewMap[kafka.TopicPartition, replica.Checkpoint](kafka.TopicPartition.Compare)
	return nil
}

func (tbl *Table) replaceWatermarks(t *task.Task, name string, entries []watermarkEntry) error {
	var data []byte
	for part := range slices.Chunk(entries, tbl.partitionsPerTurn()) {
		if len(data) > 0 {
			t.Yield()
		}
		var err error
		data, err = binary.Append(data, binary.BigEndian, part)
		assert.That(err == nil, "a checkpoint entry has a fixed size")
	}
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))
	if err := env.ReplaceFile(t, tbl.World.Disk, name, watermarksFileName+".new", data); err != nil {
		return err
	}
	return tbl.World.Disk.SyncDir(t, "")
}

// collectWatermarks calls list on every shard and joins the results.
func (tbl *Table) collectWatermarks(t *task.Task,
	list func(*Table, *task.Task) []watermarkEntry) []watermarkEntry {
	parts := make([][]watermarkEntry, tbl.World.Shards.Count())
	tbl.shards.OnAll(t, "collect high watermarks", func(t *task.Task, other *Table) {
		parts[other.Index()] = list(other, t)
	})
	return slices.Concat(parts...)
}

func (tbl *Table) changedWatermarks(t *task.Task) (entries []watermarkEntry) {
	for hosted := range tbl.due(t, watermarkSweep) {
		if c := hosted.watermark(); c != hosted.checkpointed {
			hosted.checkpointed = c
			entries = append(entries, watermarkEntry{hosted.Partition, c})
		}
		hosted.skipUntil(watermarkSweep, log.NeverDue)
	}
	return entries
}

func (tbl *Table) allWatermarks(t *task.Task) (entries []watermarkEntry) {
	for hosted := range tbl.paced(t, tbl.All()) {
		if hosted.checkpointed = hosted.watermark(); hosted.checkpointed.Offset > 0 {
			entries = append(entries, watermarkEntry{hosted.Partition, hosted.checkpointed})
		}
	}
	return entries
}

// watermark returns the checkpoint to store, which is zero if there is nothing to restore.
func (h *Hosted) watermark() replica.Checkpoint {
	if c, ok := h.Checkpoint(); ok {
		return c
	}
	return replica.Checkpoint{}
}

// RestoreWatermarks sets the checkpoints that partitions start from when they are opened.
func (tbl *Table) RestoreWatermarks(loaded map[kafka.TopicPartition]replica.Checkpoint) {
	tbl.watermarks.loaded = loaded
}
