package disk

import (
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
	"odradek/sim/trace"
)

// Mount is one shard's env.Disk. It lives as long as its process.
type Mount struct {
	disk  *Disk
	lane  *schedule.Lane
	files []*file
	// pinned has one entry per outstanding Pin.
	pinned []*inode
	// descriptors counts the files that are open or pinned, and segments the log files among them.
	descriptors, segments int
	spare                 []*operation
	// never is a signal that is never notified. The tasks of a crashed program wait on it.
	never task.Signal
	// guarded is set by the first Run, and inRun while that makes a call during a hang.
	guarded, inRun bool
}

var _ env.Disk = (*Mount)(nil)

// Mount returns a shard's view of the disk.
func (d *Disk) Mount(lane *schedule.Lane) *Mount {
	m := &Mount{disk: d, lane: lane}
	d.mounts = append(d.mounts, m)
	return m
}

// Open returns the number of open files.
func (d *Disk) Open() int {
	open := 0
	for _, m := range d.mounts {
		open += len(m.files)
	}
	return open
}

// OpenDeleted returns the last names of the deleted files that are still open or pinned.
func (d *Disk) OpenDeleted() (names []string) {
	note := func(n *inode) {
		if n.names == 0 {
			names = append(names, n.label)
		}
	}
	for _, m := range d.mounts {
		for _, f := range m.files {
			note(f.node)
		}
		for _, n := range m.pinned {
			note(n)
		}
	}
	return names
}

// closeAll closes and unpins the files of a dead process.
func (d *Disk) closeAll() {
	d.Thaw()
	for _, m := range d.mounts {
		for len(m.files) > 0 {
			m.files[len(m.files)-1].release()
		}
		for _, n := range m.pinned {
			n.pins--
			n.reclaim()
		}
		m.pinned = nil
	}
	d.mounts = nil
}

// hang blocks the task forever. It is called when the task's process has crashed and is about to be
// removed.
func (m *Mount) hang(t *task.Task) {
	for {
		if m.never.Wait(t, kafka.Never, "its own end") != nil {
			assert.Unreachable("a wait without a deadline never times out")
		}
	}
}

// begin triggers a crash scheduled for just before an operation. It returns false if the program
// has crashed.
func (m *Mount) begin(place *Reached) bool {
	if m.lane.Gone() {
		return false
	}
	m.disk.crashAt(place, Before)
	return !m.lane.Gone()
}

// didChange records a completed mutation in the trace, and triggers any crash scheduled for it.
func (m *Mount) didChange(place *Reached, name string) {
	if m.lane.Gone() {
		return
	}
	place.Times++
	m.trace(place.Verb, name)
	m.record(place.Verb.String(), name)
	m.step(place, After, name)
	m.disk.countOperation(0, &place.Crashes[After])
	if !m.lane.Gone() {
		m.disk.crashAt(place, After)
	}
}

// injectError decides whether a directory operation or truncation fails before taking effect.
func (m *Mount) injectError(verb Verb, name string) error {
	d := m.disk
	if m.lane.Gone() {
		return nil
	}
	if len(d.pendingErrors) > 0 || d.broken || d.callSites != nil {
		if _, err := d.failsNow(verb, d.kindOf(name), name); err != nil {
			return err
		}
	}
	if _, fails := d.plan.Draw(fault.DiskDirectoryError, d.node); !fails {
		return nil
	}
	d.plan.Fired(fault.DiskDirectoryError)
	d.scheduler.Trace.Alarm(trace.Note{At: d.scheduler.Now(), Who: d.name,
		Kind: fault.DiskDirectoryError.String(), Subject: name})
	return d.injectedError()
}

func (m *Mount) trace(verb Verb, name string) {
	tr := m.disk.scheduler.Trace
	tr.Text(verb.String())
	if tr.Watching() {
		tr.Printf("%s: %s %s", m.lane.Name, verb, name)
	}
}

// Create creates an empty file.
func (m *Mount) Create(name string) (env.File, error) {
	if err := m.needDescriptor(); err != nil {
		return nil, err
	}
	dir, last, err := m.disk.walk(name)
	if err != nil {
		return nil, err
	}
	if _, there := find(dir.visible, last); there || last == "" {
		return nil, env.ErrExist
	}
	if !m.disk.fits(1) {
		return nil, env.ErrNoSpace
	}
	if err := m.disk.inodes.need(); err != nil {
		return nil, err
	}
	if err := m.injectError(Create, name); err != nil {
		return nil, err
	}
	m.disk.numbers++
	n := &inode{disk: m.disk, number: m.disk.numbers, label: name, kind: m.disk.kindOf(name)}
	if m.begin(&n.kind.places[Create]) {
		m.disk.link(dir, entry{name: last, file: n})
	}
	m.didChange(&n.kind.places[Create], name)
	return m.handle(n, name), nil
}

// Open opens a file.
func (m *Mount) Open(name string) (env.File, error) {
	if err := m.needDescriptor(); err != nil {
		return nil, err
	}
	e, _, err := m.disk.lookup(name)
	if err != nil {
		return nil, err
	}
	if e.file == nil {
		return nil, env.ErrExist
	}
	if err := m.injectError(readOnly, name); err != nil {
		return nil, err
	}
	return m.handle(e.file, name), nil
}

// Rename moves a file or directory.
func (m *Mount) Rename(from, to string) error {
	if err := m.injectError(Rename, to); err != nil {
		return err
	}
	place := &m.disk.kindOf(to).places[Rename]
	if !m.begin(place) {
		return nil
	}
	if err := m.disk.rename(from, to); err != nil {
		return err
	}
	m.didChange(place, to)
	return nil
}

// Remove deletes a file or an empty directory.
func (m *Mount) Remove(name string) error {
	e, dir, err := m.disk.lookup(name)
	if err != nil {
		return err
	}
	if e.dir != nil && len(e.dir.visible) > 0 {
		return env.ErrExist
	}
	if err := m.injectError(Remove, name); err != nil {
		return err
	}
	place := &m.disk.kindOf(name).places[Remove]
	if !m.begin(place) {
		return nil
	}
	i, _ := find(dir.visible, e.name)
	m.disk.unlink(dir, i)
	m.didChange(place, name)
	return nil
}

// MakeDir creates a directory.
func (m *Mount) MakeDir(name string) error {
	dir, last, err := m.disk.walk(name)
	if err != nil {
		return err
	}
	if _, there := find(dir.visible, last); there || last == "" {
		return env.ErrExist
	}
	if !m.disk.fits(1) {
		return env.ErrNoSpace
	}
	if err := m.disk.inodes.need(); err != nil {
		return err
	}
	if err := m.injectError(MakeDir, name); err != nil {
		return err
	}
	place := &m.disk.kindOf(name).places[MakeDir]
	if !m.begin(place) {
		return nil
	}
	m.disk.link(dir, entry{name: last, dir: &directory{}})
	m.didChange(place, name)
	return nil
}

// List returns a directory's entries.
func (m *Mount) List(name string) ([]env.Entry, error) {
	if err := m.needDescriptor(); err != nil {
		return nil, err
	}
	dir, err := m.disk.directoryNamed(name)
	if err != nil {
		return nil, err
	}
	if err := m.injectError(readOnly, name); err != nil {
		return nil, err
	}
	entries := make([]env.Entry, len(dir.visible))
	for i, e := range dir.visible {
		entries[i] = env.Entry{Name: e.name, Dir: e.dir != nil}
		if e.file != nil {
			entries[i].Size = e.file.size
		}
	}
	return entries, nil
}

// SyncDir makes a directory's entries durable.
func (m *Mount) SyncDir(t *task.Task, name string) error {
	place := &m.disk.kindOf(name).places[SyncDir]
	if !m.begin(place) {
		m.hang(t)
	}
	dir, err := m.disk.directoryNamed(name)
	if err != nil {
		return err
	}
	m.trace(SyncDir, name)
	o := m.take()
	o.place, o.name = place, name
	o.action, o.dir, o.changes = doSyncDir, dir, m.disk.changeCount
	o.fail(m.disk, m.disk.kindOf(name), fault.DiskSyncDirError)
	m.start(o, m.disk.after(m.disk.latency(m.disk.config.Sync, 1)))
	return o.await(t, "a directory sync")
}

// Buffer returns memory for WriteThrough.
func (m *Mount) Buffer(size int) []byte {
	assert.That(size%env.BlockSize == 0, "the buffer size is a multiple of the block size")
	return make([]byte, size)
}

// Space returns the free and total bytes.
func (m *Mount) Space() (free, total int64) { return m.disk.Space() }

// Full reports whether the disk is out of inodes or has little free space beyond the reserve.
func (m *Mount) Full() bool { return m.disk.Full() }

func (m *Mount) handle(n *inode, name string) *file {
	f := &file{mount: m, node: n, name: name, size: n.size, reportedFailures: n.failures,
		place: len(m.files)}
	n.handles++
	n.tracker = nil
	f.hold(1)
	m.files = append(m.files, f)
	return f
}
