package partitions

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"odradek/broker/internal/shard"
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/order"
	"odradek/core/task"
	"odradek/internal/base/opaque"
	"odradek/replica"
)

// A restarted leader cannot compute its high watermark until every ISR and ELR member has fetched,
// so a broker of a cluster checkpoints it. One file covers all shards: big-endian watermarkEntry
// values, then their CRC-32. It is only a lower bound, and may be stale or missing.
//
// While few of many partitions change, only their entries are written, to a second file of the same
// format that overrides the first.
const (
	recentFileName     = watermarksFileName + "-recent"
	watermarksFileName = "odradek.high-watermarks"
	watermarksInterval = 5 * time.Second
	// The second file is used while the first has recentDivisor times as many entries.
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
	// The rest is used on shard 0. stored is the number of entries in the first file, or 0 if the next
	// checkpoint must replace it.
	stored int
	// recent has the changes since then, and dirty is set until they are written.
	recent opaque.Map[kafka.TopicPartition, replica.Checkpoint]
	dirty  bool
	// writing locks the files.
	writing bool
	written task.Signal
}

// CheckpointsWatermarks reports whether the node keeps a high watermark checkpoint.
func (s *Table) CheckpointsWatermarks() bool { return s.Node.Cluster != nil && s.IsBroker() }

// LoadWatermarks reads the checkpoint, on shard 0.
func (s *Table) LoadWatermarks(t *task.Task) map[kafka.TopicPartition]replica.Checkpoint {
	if !s.CheckpointsWatermarks() {
		return nil
	}
	s.store.Metadata.Guard(watermarksFileName, s.scrubWatermarks)
	loaded := map[kafka.TopicPartition]replica.Checkpoint{}
	for _, name := range []string{watermarksFileName, recentFileName} {
		entries, err := readWatermarks(t, s.World.Disk, name)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			s.World.Log.Warn("ignoring the high watermark checkpoint", "error", err,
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
func (s *Table) scrubWatermarks(t *task.Task) (corrupt bool, _ error) {
	w := &s.watermarks
	for _, name := range []string{watermarksFileName, recentFileName} {
		needed := name == watermarksFileName && w.stored > 0
		switch _, err := readWatermarks(t, s.World.Disk, name); {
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
	return true, s.StoreWatermarks(t)
}

func (w *watermarks) awaitIdle(t *task.Task) {
	for w.writing {
		_ = w.written.Wait(t, kafka.Never, "the high watermark checkpoint") // it has no deadline
	}
}

// WatermarksLoop runs on shard 0 until the shutdown, which writes the last checkpoint.
func (s *Table) WatermarksLoop(t *task.Task) {
	for t.Sleep(watermarksInterval); !s.Stopping; t.Sleep(watermarksInterval) {
		if err := s.StoreWatermarks(t); err != nil {
			s.DiskFailed(err)
			return
		}
	}
}

// StoreWatermarks replaces the checkpoint if it has changed. A full disk keeps the previous one.
func (s *Table) StoreWatermarks(t *task.Task) error {
	if !s.CheckpointsWatermarks() || !s.Serving {
		return nil
	}
	w := &s.watermarks
	w.awaitIdle(t)
	w.writing = true
	err := s.writeWatermarks(t)
	w.writing = false
	w.written.Broadcast()
	if shard.IsFullDisk(err) {
		s.World.Log.Warn("cannot checkpoint high watermarks", "error", err, "remedy", "free disk space")
		return nil
	}
	return err
}

func (s *Table) writeWatermarks(t *task.Task) error {
	w := &s.watermarks
	if s.Stopping { // an older version reads only the first file
		return s.writeAllWatermarks(t)
	}
	changed := s.collectWatermarks(t, (*Table).changedWatermarks)
	if w.dirty = w.dirty || len(changed) > 0; !w.dirty {
		return nil
	}
	divisor := s.World.Limit("checkpointed high watermarks per changed one", 1, recentDivisor)
	split := w.stored > 0 && (w.recent.Len()+len(changed))*divisor <= w.stored
	s.World.Trace.Sometimes("only the changed high watermarks are checkpointed", split)
	if !split {
		return s.writeAllWatermarks(t)
	}
	for _, e := range changed {
		w.recent.Put(e.Partition, e.Checkpoint)
	}
	entries := make([]watermarkEntry, 0, w.recent.Len())
	for id, c := range w.recent.Entries() {
		entries = append(entries, watermarkEntry{id, c})
	}
	if err := s.replaceWatermarks(t, recentFileName, entries); err != nil {
		return err
	}
	w.dirty = false
	return nil
}

// writeAllWatermarks replaces the first file and then removes the second. A crash in between leaves
// each partition with its previous checkpoint or the new one.
func (s *Table) writeAllWatermarks(t *task.Task) error {
	w, disk := &s.watermarks, s.World.Disk
	w.stored = 0
	entries := s.collectWatermarks(t, (*Table).allWatermarks)
	if err := s.replaceWatermarks(t, watermarksFileName, entries); err != nil {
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

func (s *Table) replaceWatermarks(t *task.Task, name string, entries []watermarkEntry) error {
	var data []byte
	for part := range slices.Chunk(entries, s.partitionsPerTurn()) {
		if len(data) > 0 {
			t.Yield()
		}
		var err error
		data, err = binary.Append(data, binary.BigEndian, part)
		assert.That(err == nil, "a checkpoint entry has a fixed size")
	}
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))
	if err := env.ReplaceFile(t, s.World.Disk, name, watermarksFileName+".new", data); err != nil {
		return err
	}
	return s.World.Disk.SyncDir(t, "")
}

// collectWatermarks calls list on every shard and joins the results.
func (s *Table) collectWatermarks(t *task.Task,
	list func(*Table, *task.Task) []watermarkEntry) []watermarkEntry {
	parts := make([][]watermarkEntry, s.World.Shards.Count())
	s.shards.OnAll(t, "collect high watermarks", func(t *task.Task, other *Table) {
		parts[other.Index()] = list(other, t)
	})
	return slices.Concat(parts...)
}

func (s *Table) changedWatermarks(t *task.Task) (entries []watermarkEntry) {
	for hosted := range s.due(t, watermarkSweep) {
		if c := hosted.watermark(); c != hosted.checkpointed {
			hosted.checkpointed = c
			entries = append(entries, watermarkEntry{hosted.Partition, c})
		}
		hosted.skipUntil(watermarkSweep, log.NeverDue)
	}
	return entries
}

func (s *Table) allWatermarks(t *task.Task) (entries []watermarkEntry) {
	for hosted := range s.paced(t, s.All()) {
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
func (s *Table) RestoreWatermarks(loaded map[kafka.TopicPartition]replica.Checkpoint) {
	s.watermarks.loaded = loaded
}
