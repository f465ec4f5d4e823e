package tiering

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/base/textsum"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/replica/storage"
)

const (
	// failedTime is how long a failed download answers reads before it is tried again.
	failedTime = time.Second
	// reloadsMax is how often a block is read back from the disk before it stays in memory.
	reloadsMax = 3
	// The cache leaves an eighth of a disk to the logs, but no more than spareBytesMax.
	spareBytesMax = 1 << 30
)

// block is a segment, or consecutive chunks of one, in the cache.
type block struct {
	partition *partition
	// offset is the one for which the block was requested.
	offset kafka.Offset
	// The block has the offsets [base, end) in size bytes. Until it is planned, it stands for offset
	// alone.
	base, end         kafka.Offset
	size              int64
	planned, admitted bool
	// entry is the segment, and part is empty if all of it is downloaded. undivided is set if that is
	// more than the reader needs.
	entry     remote.Entry
	part      remote.Part
	undivided bool
	flight    flight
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

	// reader has made the last claim, or is nil. awaited counts the tasks that wait for the block.
	reader       *reader
	claimedUntil kafka.Instant
	awaited      int
	// Readers have waited for the block since demandedSince, and count as waiting until demandedUntil.
	demandedSince, demandedUntil kafka.Instant
	// readTo is the position at which the last read ended. usedAt is its time, or that of the load.
	readTo int64
	usedAt kafka.Instant
}

func (b *block) unread() int64 { return b.size - b.readTo }

func (b *block) closeFile() {
	if b.file != nil {
		_ = b.file.Close() // nothing in it is needed
		b.file = nil
	}
}

// load fills a new block. A failed block stays briefly, so that its readers do not spin.
func (b *block) load(t *task.Task) {
	p, m := b.partition, b.partition.manager
	err := b.awaitAdmission(t)
	if err == nil {
		err = b.download(t)
	}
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
	m.cache.changed.Notify()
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

// awaitAdmission plans the block, and waits until it may be downloaded.
func (b *block) awaitAdmission(t *task.Task) error {
	p := b.partition
	c := &p.manager.cache
	c.plans.Acquire(t, "other remote read plans")
	err := errChanged
	if !b.dropped && (b.awaited > 0 || t.Now() < b.claimedUntil) {
		err = p.withManifest(t, b.offset, func(m *remote.Manifest) error { return b.plan(t, m) })
	}
	c.plans.Release()
	if err != nil {
		return err
	}
	if b.reader != nil {
		b.reader.claim(b)
		b.reader.readAhead()
	}
	c.changed.Notify()
	for !b.admitted {
		if b.dropped {
			return errChanged
		}
		_ = b.changed.Wait(t, kafka.Never, "room in the remote cache") // no deadline, so no error
	}
	return nil
}

// download fills an admitted block. A quota counts as a slow link.
func (b *block) download(t *task.Task) error {
	p := b.partition
	m := p.manager
	defer m.cache.link.end(b.flight)
	began := t.Now()
	if !m.awaitQuota(t, fetching, b.size, func() bool { return !b.dropped }) {
		return errChanged
	}
	return p.withManifest(t, b.offset, func(manifest *remote.Manifest) error {
		e, err := p.segmentAt(t, manifest, b.offset)
		if err != nil {
			return err
		}
		if e.Name != b.entry.Name {
			return errChanged
		}
		p.counters().fetchRequests++
		s, err := b.get(t, manifest)
		if err != nil {
			return err
		}
		p.counters().fetchBytes += b.size
		m.cache.link.measure(b.flight, t.Now().Since(began))
		if b.part.End == 0 && len(s.Chunks) == 0 && m.bucket.IsDivisible(e) {
			m.cache.indexes.add(manifest.Key(e.Name), m.bucket.DeriveIndex(t, &s))
		}
		b.fill(t, &s)
		return nil
	})
}

// get reads and verifies the block's batches.
func (b *block) get(t *task.Task, manifest *remote.Manifest) (s remote.Segment, err error) {
	m := b.partition.manager
	var buffer []byte
	if b.isLarge() {
		buffer = m.takeBuffer(t, &m.cache.buffers, b.entry.Size)
	}
	if b.part.End > 0 {
		s, err = m.bucket.DownloadPart(t, manifest, b.entry, b.part, buffer)
	} else {
		s, err = m.bucket.Download(t, manifest, b.entry, buffer)
	}
	// Download clips the capacity, and retries into other memory.
	if cap(buffer) > 0 && len(s.Batches) > 0 && &s.Batches[0] == &buffer[:1][0] {
		s.Batches = buffer[:len(s.Batches)]
	}
	return s, err
}

// isLarge reports whether the block fills most of a spare buffer, which can hold a segment.
func (b *block) isLarge() bool {
	return b.size >= int64(b.partition.manager.limits.segmentBytes)*3/4
}

// fill indexes downloaded batches, and moves them to a file if a disk has room.
func (b *block) fill(t *task.Task, s *remote.Segment) {
	m, c := b.partition.manager, &b.partition.manager.cache
	var index []boundary
	m.World.OnWorker(t, func() { index = indexOf(s) })
	b.index, b.checksum, b.aborted = index, s.Checksum, s.Aborted
	c.writes.Acquire(t, "other writes to the remote cache")
	err := b.write(t, s.Batches)
	c.writes.Release()
	if m.World.Trace.Sometimes("a remote block stays in memory", err != nil); err != nil {
		if b.closeFile(); !b.dropped {
			b.data = s.Batches
		}
	} else if b.isLarge() && len(c.buffers) < aheadMax {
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
	free, total := disk.Space()
	if total > 0 && free-int64(len(batches)) < min(total/8, spareBytesMax) {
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
	m.World.OnWorker(t, func() { sum = textsum.Sum(data[:n]) })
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
