package partitions

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"time"

	"odradek/broker/internal/shard"
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
)

// A restarted leader cannot compute its high watermark until every ISR and ELR member has fetched,
// so a broker of a cluster checkpoints it. One file covers all shards: big-endian watermarkEntry
// values, then their CRC-32. It is only a lower bound, and may be stale or missing.
const (
	watermarksFileName = "odradek.high-watermarks"
	watermarksInterval = 5 * time.Second
)

type watermarkEntry struct {
	Partition  kafka.TopicPartition
	Checkpoint replica.Checkpoint
}

// watermarks is a shard's state of the high watermark checkpoint.
type watermarks struct {
	// loaded is the checkpoint at startup. All shards share it, read-only.
	loaded map[kafka.TopicPartition]replica.Checkpoint
	// The rest is used on shard 0: the encoded entries in the file, and a lock for writing it.
	stored  []byte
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
	entries, err := readWatermarks(t, s.World.Disk)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		s.World.Log.Warn("ignoring the high watermark checkpoint", "error", err,
			"remedy", "start the other replicas if committed records are unreadable")
	}
	loaded := make(map[kafka.TopicPartition]replica.Checkpoint, len(entries))
	for _, e := range entries {
		loaded[e.Partition] = e.Checkpoint
	}
	return loaded
}

func readWatermarks(t *task.Task, disk env.Disk) ([]watermarkEntry, error) {
	file, err := disk.Open(watermarksFileName)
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
		return nil, errors.New(watermarksFileName + " is corrupt")
	}
	entries := make([]watermarkEntry, end/size)
	_, err = binary.Decode(data[:end], binary.BigEndian, entries)
	return entries, err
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
	for w.writing {
		_ = w.written.Wait(t, kafka.Never, "the high watermark checkpoint") // it has no deadline
	}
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
	parts := make([][]byte, s.World.Shards.Count())
	s.shards.OnAll(t, "collect high watermarks", func(_ *task.Task, other *Table) {
		parts[other.Index()] = other.encodeWatermarks()
	})
	entries := slices.Concat(parts...)
	if bytes.Equal(entries, s.watermarks.stored) {
		return nil
	}
	data := binary.BigEndian.AppendUint32(entries, crc32.ChecksumIEEE(entries))
	err := env.ReplaceFile(t, s.World.Disk, watermarksFileName, watermarksFileName+".new", data)
	if err == nil {
		err = s.World.Disk.SyncDir(t, "")
	}
	if err == nil {
		s.watermarks.stored = entries
	}
	return err
}

func (s *Table) encodeWatermarks() []byte {
	var entries []watermarkEntry
	for _, hosted := range s.All() {
		if c, ok := hosted.Checkpoint(); ok {
			entries = append(entries, watermarkEntry{hosted.Partition, c})
		}
	}
	data, err := binary.Append(nil, binary.BigEndian, entries)
	assert.That(err == nil, "a checkpoint entry has a fixed size")
	return data
}

// RestoreWatermarks sets the checkpoints that partitions start from when they are opened.
func (s *Table) RestoreWatermarks(loaded map[kafka.TopicPartition]replica.Checkpoint) {
	s.watermarks.loaded = loaded
}
