package disk

import (
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/fault"
	"slices"
)

// file is an open file: one shard's handle.
type file struct {
	mount *Mount
	node  *inode
	name  string
	size  int64
	// reportedFailures is the number of the inode's failures already reported through this handle.
	reportedFailures uint32
	place            int // index in mount.files
	closed           bool
	// holds counts the references to the file's descriptor: one for the open handle and one per pin.
	holds int
	// emptied is set if Disk.Empty has truncated the file while this handle was open.
	emptied bool
}

var _ env.File = (*file)(nil)

// Name returns the name under which the file was opened.
func (f *file) Name() string { return f.name }

// Size returns the file size as seen by this handle.
func (f *file) Size() int64 { return f.size }

// WriteAt puts p into the page cache.
func (f *file) WriteAt(p []byte, position kafka.Position) error {
	if err := f.mayWrite(); err != nil {
		return err
	}
	err := f.write(p, int64(position))
	f.wrote(err)
	return err
}

// WriteVector writes consecutive pieces to the page cache.
func (f *file) WriteVector(pieces [][]byte, position kafka.Position) error {
	if err := f.mayWrite(); err != nil {
		return err
	}
	at := int64(position)
	for _, p := range pieces {
		if err := f.write(p, at); err != nil {
			return err
		}
		at += int64(len(p))
	}
	f.wrote(nil)
	return nil
}

// wrote triggers any crash that is scheduled for just after a write, unless the write failed.
func (f *file) wrote(err error) {
	if err == nil && !f.mount.lane.Gone() {
		place := &f.node.kind.places[Write]
		f.mount.step(place, After, f.name)
		f.mount.disk.crashAt(place, After)
	}
}

// mayWrite fails if the file is closed. Otherwise it counts the write and triggers any crash
// scheduled for just before it.
func (f *file) mayWrite() error {
	if f.closed {
		return env.ErrClosed
	}
	m, place := f.mount, &f.node.kind.places[Write]
	if m.lane.Gone() {
		return nil
	}
	place.Times++
	m.trace(Write, f.name)
	m.disk.countOperation(0, &place.Crashes[Before])
	m.begin(place)
	return nil
}

func (f *file) write(p []byte, position int64) error {
	if len(p) == 0 {
		return nil
	}
	f.size = max(f.size, position+int64(len(p)))
	m := f.mount
	if m.lane.Gone() {
		return nil
	}
	tr := m.disk.scheduler.Trace
	tr.Number(f.node.number<<40 ^ uint64(position))
	tr.Bytes(p)
	if tr.Watching() {
		tr.Printf("%s: write %s [%d, %d)", m.lane.Name, f.name, position, position+int64(len(p)))
	}
	f.recordWrite(position, len(p))
	if _, err := m.disk.failsNow(Write, f.node.kind, f.name); err != nil {
		f.size = f.node.size
		return err
	}
	if v, fails := m.disk.plan.Draw(fault.DiskWriteError, m.disk.node); fails {
		m.disk.plan.Fired(fault.DiskWriteError)
		m.disk.alarm(fault.DiskWriteError, f.node)
		// write only a prefix; the call returns the injected error either way
		_, _ = f.node.write(p[:v%uint64(len(p)+1)], position)
		f.size = f.node.size
		return m.disk.injectedError()
	}
	if m.disk.crashAt(&f.node.kind.places[Write], Amid) {
		p = p[:m.disk.noise.Below(uint64(len(p)))]
	}
	_, err := f.node.write(p, position)
	if err != nil {
		f.size = f.node.size
	}
	return err
}

// ReadAt fills p from a position.
func (f *file) ReadAt(t *task.Task, p []byte, position kafka.Position) (int, error) {
	if err := f.load(t, int64(position), int64(len(p)), "a read"); err != nil {
		return 0, err
	}
	return f.node.read(p, int64(position)), nil
}

// Prefetch brings a range into memory.
func (f *file) Prefetch(t *task.Task, position kafka.Position, length int64) error {
	return f.load(t, int64(position), length, "a prefetch")
}

// load waits until a range is in memory. It occasionally waits for a cached range too, because the
// contract of env.File allows any read to block.
func (f *file) load(t *task.Task, position, length int64, reason string) error {
	if f.closed {
		return env.ErrClosed
	}
	m, n := f.mount, f.node
	d := m.disk
	if m.lane.Gone() {
		m.hang(t)
	}
	first, end := n.span(position, length)
	if first == end {
		return nil
	}
	if err := f.readFault(first, end); err != nil {
		return err
	}
	if n.has(first, end, bad) {
		return d.injectedError()
	}
	if !n.has(first, end, cold) && !f.ReadsBlock() && !d.noise.OneIn(warmWaitsOneIn) {
		return nil
	}
	o := m.take()
	o.action, o.file, o.first, o.end = doRead, n, first, end
	m.start(o, d.after(d.latency(d.config.Read, end-first)))
	if err := o.await(t, reason); err != nil {
		return err
	}
	if f.closed {
		return env.ErrClosed
	}
	return nil
}

// One in warmWaitsOneIn reads of cached data blocks anyway.
const warmWaitsOneIn = 16

// readFault decides whether this read fails, either once or persistently.
func (f *file) readFault(first, end int) error {
	d := f.mount.disk
	if _, err := d.failsNow(readOnly, f.node.kind, f.name); err != nil {
		return err
	}
	if _, fails := d.plan.Draw(fault.DiskReadError, d.node); fails {
		d.plan.Fired(fault.DiskReadError)
		d.alarm(fault.DiskReadError, f.node)
		return d.injectedError()
	}
	v, fails := d.plan.Draw(fault.DiskReadErrorLatent, d.node)
	if !fails {
		return nil
	}
	i := first + int(v%uint64(end-first))
	hit := f.node.evict(i)
	d.settle(fault.DiskReadErrorLatent, hit, f.node)
	if hit {
		f.node.flags[i] |= bad
	}
	return nil
}

// ReadNow is like ReadAt, but fails with env.ErrCold instead of waiting for the device.
func (f *file) ReadNow(p []byte, position kafka.Position) (int, error) {
	if f.closed {
		return 0, env.ErrClosed
	}
	f.blockInRead()
	if !f.Resident(position, int64(len(p))) {
		return 0, env.ErrCold
	}
	return f.node.read(p, int64(position)), nil
}

// Resident reports whether a range is in memory. Under fault.DiskEvict, it may first evict a page
// of the range.
func (f *file) Resident(position kafka.Position, length int64) bool {
	n, d := f.node, f.mount.disk
	first, end := n.span(int64(position), length)
	if first == end {
		return true
	}
	if v, evicts := d.plan.Draw(fault.DiskEvict, d.node); evicts {
		d.plan.Settle(fault.DiskEvict, n.evict(first+int(v%uint64(end-first))))
	}
	return !n.has(first, end, cold|bad)
}

// Sync makes all earlier writes durable.
func (f *file) Sync(t *task.Task) error {
	if f.closed {
		return env.ErrClosed
	}
	m, n := f.mount, f.node
	place := &n.kind.places[Sync]
	if !m.begin(place) {
		m.hang(t)
	}
	m.trace(Sync, f.name)
	o := m.take()
	o.place, o.name = place, f.name
	o.action, o.file, o.size = doSync, n, n.size
	o.frozen = n.freeze(o.frozen[:0])
	if len(o.frozen) > 0 {
		o.fail(m.disk, n.kind, fault.DiskSyncError)
	}
	m.start(o, n.writesUntil(m.disk.writeDelay+m.disk.latency(m.disk.config.Sync, len(o.frozen))))
	if err := o.await(t, "a sync"); err != nil {
		f.reportedFailures = n.failures
		return err
	}
	return f.failedSince()
}

// WriteThrough writes blocks to the platter.
func (f *file) WriteThrough(t *task.Task, p []byte, position kafka.Position) error {
	if f.closed {
		return env.ErrClosed
	}
	m, n := f.mount, f.node
	assert.That(len(p)%env.BlockSize == 0 && position%env.BlockSize == 0,
		"a write-through is block-aligned")
	if end := int64(position) + int64(len(p)); f.emptied && end > n.size {
		n.truncate(end) // the write extends the file, which the program takes to be longer
	}
	assert.That(int64(position)+int64(len(p)) <= n.size, "a write-through lies within the file")
	place := &n.kind.places[WriteThrough]
	if !m.begin(place) {
		m.hang(t)
	}
	if len(p) == 0 {
		return nil
	}
	tr := m.disk.scheduler.Trace
	m.trace(WriteThrough, f.name)
	tr.Bytes(p)
	o := m.take()
	o.place, o.name = place, f.name
	o.action, o.file, o.data, o.position = doThrough, n, p, int64(position)
	o.fail(m.disk, n.kind, fault.DiskThroughError)
	if v, lost := m.disk.losesReserve(n); lost && o.fails == nil {
		o.fails, o.failure = env.ErrNoSpace, v
	}
	m.start(o, m.disk.after(m.disk.writeDelay+m.disk.latency(m.disk.config.Through, len(p)/pageSize)))
	return o.await(t, "a write-through")
}

// Preallocate extends the file to size and allocates its space.
func (f *file) Preallocate(size int64) error {
	if f.closed {
		return env.ErrClosed
	}
	f.size = max(f.size, size)
	place := &f.node.kind.places[Preallocate]
	if !f.mount.begin(place) {
		return nil
	}
	_, err := f.mount.disk.failsAtCallSite(f.name)
	if err == nil {
		err = f.node.preallocate(size)
	}
	if err != nil {
		f.size = f.node.size
		return err
	}
	f.mount.didChange(place, f.name)
	return nil
}

// Reserve allocates space beyond the end of the file.
func (f *file) Reserve(position kafka.Position, length int64) error {
	if f.closed {
		return env.ErrClosed
	}
	assert.That(int64(position) <= f.size, "a reservation starts at or before the end of the file")
	place := &f.node.kind.places[Reserve]
	if !f.mount.begin(place) {
		return nil
	}
	if _, err := f.mount.disk.failsAtCallSite(f.name); err != nil {
		return err
	}
	if err := f.node.reserve(int64(position) + length); err != nil {
		return err
	}
	place.Times++
	f.mount.trace(Reserve, f.name)
	f.mount.disk.crashAt(place, After)
	return nil
}

// StartWriteback starts writing a range to the device.
func (f *file) StartWriteback(position kafka.Position, length int64) {
	if f.closed || !f.mount.begin(&f.node.kind.places[StartWriteback]) {
		return
	}
	if first, end := f.node.span(int64(position), length); first < end {
		f.node.startWriteback(first, end, f.mount.lane)
	}
}

// Truncate sets the file size.
func (f *file) Truncate(size int64) error {
	if f.closed {
		return env.ErrClosed
	}
	if err := f.mount.injectError(Truncate, f.name); err != nil {
		return err
	}
	f.size = size
	place := &f.node.kind.places[Truncate]
	if !f.mount.begin(place) {
		return nil
	}
	f.node.truncate(size)
	f.mount.didChange(place, f.name)
	return nil
}

// Pin keeps the file's contents readable after Close and Remove, until Unpin.
func (f *file) Pin() {
	f.hold(1)
	f.node.pins++
	f.mount.pinned = append(f.mount.pinned, f.node)
}

// Unpin undoes a Pin.
func (f *file) Unpin() {
	if f.mount.lane.Gone() {
		return // closeAll releases the pins of a crashed process
	}
	pinned := f.mount.pinned
	at := slices.Index(pinned, f.node)
	assert.That(at >= 0, "a file is unpinned as often as it was pinned")
	last := len(pinned) - 1
	pinned[at], pinned[last] = pinned[last], nil
	f.mount.pinned = pinned[:last]
	f.hold(-1)
	f.node.pins--
	f.node.reclaim()
}

// Close releases the handle.
func (f *file) Close() error {
	if f.closed {
		return env.ErrClosed
	}
	f.release()
	return nil
}

func (f *file) release() {
	if f.closed {
		return
	}
	f.closed = true
	if f.node.tracker == f {
		f.node.tracker = nil // the file must not keep an ended process in memory
	}
	files := f.mount.files
	last := len(files) - 1
	files[f.place] = files[last]
	files[f.place].place = f.place
	files[last] = nil
	f.mount.files = files[:last]
	f.hold(-1)
	f.node.handles--
	f.node.reclaim()
}

// Unlinked reports whether the file was deleted or replaced, and so has no name left.
func (f *file) Unlinked() bool { return f.node.names == 0 }
