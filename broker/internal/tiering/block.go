package tiering

import (
	"errors"
	"fmt"
	"time"

	"odradek/broker/internal/storage"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/storage/textsum"
	"odradek/internal/tiered/remote"
)

const (
	// failedTime is how long a failed download answers reads before it is tried again.
	failedTime = time.Second
	// reloadsMax is how often a block is read back from the disk before it stays in memory.
	reloadsMax = 3
	// The cache leaves an eighth of a disk to the logs, but no more than spareBytesMax.
	spareBytesMax = 1 << 30
)

// block is a segment in the cache.
type block struct {
	partition *partition
	// The block has the offsets [base, end) in size bytes. Until the segment is known, these are the
	// requested offset and the usual size.
	base, end kafka.Offset
	size      int64
	// loading is set while a task fills the block, and changed is signalled when that ends. err is the
	// reason why it failed.
	loading, dropped bool
	changed          task.Signal
	err              error

	// The batches are in file, which has no name and is never synced, or else in data.
	file     env.File
	dir      *storage.Dir
	data     []byte
	checksum uint32
	reloads  int
	index    []boundary
	aborted  []remote.AbortedTransaction

	// following are the base offsets of the next segments, of which ahead are worth downloading once
	// the block is read sequentially.
	following []kafka.Offset
	ahead     int
	// nextRead is where the last read ended, and finished is set if that is the block's end.
	nextRead kafka.Offset
	finished bool
	usedAt   kafka.Instant
}

func (b *block) isEvictable(now kafka.Instant) bool {
	return !b.loading && (b.finished || now.Since(b.usedAt) >= claimTime)
}

func (b *block) closeFile() {
	if b.file != nil {
		_ = b.file.Close() // nothing in it is needed
		b.file = nil
	}
}

// load fills a new block. A failed block stays briefly, so that its readers do not spin.
func (b *block) load(t *task.Task) {
	p, m := b.partition, b.partition.manager
	err := b.download(t)
	if isChange(err) {
		m.cache.drop(b)
	} else if err != nil {
		b.err, b.size = err, 0
		m.readFailed(p, err)
	}
	if b.loaded(); b.err != nil {
		t.Sleep(failedTime)
		m.cache.drop(b)
		b.loaded()
	}
}

func (b *block) loaded() {
	m := b.partition.manager
	b.loading, b.usedAt = false, m.World.Loop.Now()
	b.changed.Broadcast()
	b.partition.wakeReaders()
	m.cache.freed.Notify()
}

func (p *partition) wakeReaders() {
	if !p.Retired {
		p.WakeReaders()
	}
}

func (m *Manager) readFailed(p *partition, err error) {
	if isChange(err) || p.Retired || m.Stopping {
		return
	}
	p.counters().fetchErrors++
	m.metrics.readsFailUntil = m.World.Loop.Now().Plus(readFailureLasts)
	m.logFailure("cannot read from remote storage", p, err)
}

// download finds and reads the block's segment.
func (b *block) download(t *task.Task) error {
	p, offset := b.partition, b.base
	m, c := p.manager, &p.manager.cache
	return p.withManifest(t, offset, func(manifest *remote.Manifest) error {
		entries, err := m.bucket.Segments(t, manifest, offset, 1+aheadMax)
		if len(entries) == 0 {
			return err
		}
		e := entries[0]
		b.end = b.base // so that find returns only other blocks
		if other := p.find(offset); other != nil {
			return errChanged
		}
		b.base, b.end, b.size, b.following = e.Base, e.End, e.Bytes, nil
		for _, next := range entries[1:] {
			b.following = append(b.following, next.Base)
		}
		if !m.awaitQuota(t, fetching, e.Size, func() bool { return !b.dropped }) {
			return errChanged
		}
		p.counters().fetchRequests++
		buffer := m.takeBuffer(t, &c.buffers, e.Size)
		s, err := m.bucket.Download(t, manifest, e, buffer)
		if err == nil {
			p.counters().fetchBytes += e.Bytes
			// Download clips the capacity, and retries into other memory.
			if len(s.Batches) > 0 && &s.Batches[0] == &buffer[:1][0] {
				s.Batches = buffer[:len(s.Batches)]
			}
			b.fill(t, &s)
		}
		return err
	})
}

// fill indexes a downloaded segment, and moves its batches to a file if a disk has room.
func (b *block) fill(t *task.Task, s *remote.Segment) {
	m, c := b.partition.manager, &b.partition.manager.cache
	var index []boundary
	m.World.Beside(t, func() { index = indexOf(s) })
	b.index, b.checksum, b.aborted = index, s.Checksum, s.Aborted
	c.writes.take(t)
	err := b.write(t, s.Batches)
	c.writes.release()
	if m.World.Trace.Sometimes("a remote block stays in memory", err != nil); err != nil {
		if b.closeFile(); !b.dropped {
			b.data = s.Batches
		}
	} else if len(c.buffers) < aheadMax {
		c.buffers = append(c.buffers, s.Batches[:0])
	}
}

// write copies batches to a new file. The file is unlinked at once, so a crash leaves nothing to
// clean up but possibly its empty self.
func (b *block) write(t *task.Task, batches []byte) (err error) {
	m := b.partition.manager
	b.dir = b.partition.Dir
	disk, name := b.dir.Disk, fmt.Sprintf("odradek.remote-cache-%d.tmp", m.Index())
	if b.dropped || b.dir.Failed() != nil || b.dir.IsUnresponsive() || disk.Full() {
		return env.ErrNoSpace
	}
	if free, total := disk.Space(); free-int64(len(batches)) < min(total/8, spareBytesMax) {
		return env.ErrNoSpace
	}
	file, err := disk.Create(name)
	if errors.Is(err, env.ErrExist) && disk.Remove(name) == nil {
		file, err = disk.Create(name)
	}
	if err != nil {
		return err
	}
	b.file = file
	if err := disk.Remove(name); err != nil {
		return err
	}
	// Unlike a write, this leaves the disk's emergency reserve alone.
	err = file.Preallocate(int64(len(batches)))
	for at := 0; at < len(batches) && err == nil; at += m.limits.stepBytes {
		err = file.WriteAt(batches[at:min(at+m.limits.stepBytes, len(batches))], kafka.Position(at))
		if t.Yield(); b.dropped {
			return errChanged
		}
	}
	return err
}

// reload reads a block back that has left the page cache, and verifies it.
func (b *block) reload(t *task.Task) {
	defer b.loaded()
	m, file := b.partition.manager, b.file
	if b.dropped {
		return
	}
	data, sum := make([]byte, b.size), uint32(0)
	file.Pin()
	n, err := file.ReadAt(t, data, 0)
	file.Unpin()
	m.World.Beside(t, func() { sum = textsum.Sum(data[:n]) })
	if b.reloads++; err != nil || sum != b.checksum {
		m.cache.drop(b)
	} else if b.reloads >= reloadsMax && !b.dropped {
		b.closeFile()
		b.data = data
	}
}

// boundary is the start of a batch in a block.
type boundary struct {
	offset   kafka.Offset
	position int64
}

// indexInterval bounds the distance from an entry of a block's index to the last batch before the
// next entry.
const indexInterval = 4 << 10

func indexOf(s *remote.Segment) (index []boundary) {
	position := int64(0)
	_ = s.Each(func(b batch.Batch) error { // the download has checked the framing
		if n := len(index); n == 0 || position-index[n-1].position > indexInterval {
			index = append(index, boundary{b.BaseOffset(), position})
		}
		position += int64(len(b))
		return nil
	})
	return index
}
