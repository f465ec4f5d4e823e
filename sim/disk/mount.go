package disk

import (
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/fault"
	"odradek/sim/schedule"
	"odradek/sim/trace"
)

// Mount is one shard's env.Disk: it lives as long as its process.
type Mount struct {
	disk  *Disk
	lane  *schedule.Lane
	files []*file
	// pinned has a file as often as the process has pinned it.
	pinned []*inode
	// descriptors counts the files that are open or pinned, and segments the log files among them.
	descriptors, segments int
	spare                 []*operation
	// never is where tasks of a doomed program wait.
	never task.Signal
}

var _ env.Disk = (*Mount)(nil)

// Mount gives a shard its view of the disk.
func (d *Disk) Mount(lane *schedule.Lane) *Mount {
	m := &Mount{disk: d, lane: lane}
	d.mounts = append(d.mounts, m)
	return m
}

// Open is how many files the programs of the node have open.
func (d *Disk) Open() int {
	open := 0
	for _, m := range d.mounts {
		open += len(m.files)
	}
	return open
}

// closeAll closes what a dead process had open, and unpins what it had pinned.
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

// hang never returns: the program is about to be killed.
func (m *Mount) hang(t *task.Task) {
	for {
		if m.never.Wait(t, kafka.Never, "its own end") != nil {
			assert.Unreachable("a wait without a deadline never times out")
		}
	}
}

// begins is called right before an operation has any effect, for crashes that are aimed there.
// It reports false when the program is gone.
func (m *Mount) begins(place *Reached) bool {
	if m.lane.Gone() {
		return false
	}
	m.disk.strikeAt(place, Before)
	return !m.lane.Gone()
}

// changes notes an operation that has changed something, for aimed crashes and for
// watched windows.
func (m *Mount) changes(place *Reached, name string) {
	if m.lane.Gone() {
		return
	}
	place.Times++
	m.say(place.Verb, name)
	m.record(place.Verb.String(), name)
	m.disk.strike(0, &place.Crashes[After])
	if !m.lane.Gone() {
		m.disk.strikeAt(place, After)
	}
}

// refuses draws whether the device fails an operation on a name, or on a file's length, before it
// has any effect.
func (m *Mount) refuses(verb Verb, name string) error {
	d := m.disk
	if m.lane.Gone() {
		return nil
	}
	if len(d.failing) > 0 || d.broken {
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

func (m *Mount) say(what Verb, name string) {
	tr := m.disk.scheduler.Trace
	tr.Text(what.String())
	if tr.Watching() {
		tr.Say("%s: %s %s", m.lane.Name, what, name)
	}
}

// Create makes an empty file.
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
	if !m.disk.room(1) {
		return nil, env.ErrNoSpace
	}
	if err := m.disk.inodes.need(); err != nil {
		return nil, err
	}
	if err := m.refuses(Create, name); err != nil {
		return nil, err
	}
	m.disk.numbers++
	n := &inode{disk: m.disk, number: m.disk.numbers, label: name, kind: m.disk.kindOf(name)}
	if m.begins(&n.kind.places[Create]) {
		m.disk.link(dir, entry{name: last, file: n})
	}
	m.changes(&n.kind.places[Create], name)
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
	if err := m.refuses(looks, name); err != nil {
		return nil, err
	}
	return m.handle(e.file, name), nil
}

// Rename moves a file or directory.
func (m *Mount) Rename(from, to string) error {
	if err := m.refuses(Rename, to); err != nil {
		return err
	}
	place := &m.disk.kindOf(to).places[Rename]
	if !m.begins(place) {
		return nil
	}
	if err := m.disk.rename(from, to); err != nil {
		return err
	}
	m.changes(place, to)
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
	if err := m.refuses(Remove, name); err != nil {
		return err
	}
	place := &m.disk.kindOf(name).places[Remove]
	if !m.begins(place) {
		return nil
	}
	i, _ := find(dir.visible, e.name)
	m.disk.unlink(dir, i)
	m.changes(place, name)
	return nil
}

// MakeDir makes a directory.
func (m *Mount) MakeDir(name string) error {
	dir, last, err := m.disk.walk(name)
	if err != nil {
		return err
	}
	if _, there := find(dir.visible, last); there || last == "" {
		return env.ErrExist
	}
	if !m.disk.room(1) {
		return env.ErrNoSpace
	}
	if err := m.disk.inodes.need(); err != nil {
		return err
	}
	if err := m.refuses(MakeDir, name); err != nil {
		return err
	}
	place := &m.disk.kindOf(name).places[MakeDir]
	if !m.begins(place) {
		return nil
	}
	m.disk.link(dir, entry{name: last, dir: &directory{}})
	m.changes(place, name)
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
	if err := m.refuses(looks, name); err != nil {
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
	if !m.begins(place) {
		m.hang(t)
	}
	dir, err := m.disk.directoryNamed(name)
	if err != nil {
		return err
	}
	m.say(SyncDir, name)
	o := m.take()
	o.place = place
	o.action, o.dir, o.changes = doSyncDir, dir, len(m.disk.changes)
	o.fail(m.disk, m.disk.kindOf(name), fault.DiskSyncDirError)
	m.start(o, m.disk.after(m.disk.takes(m.disk.config.Sync, 1)))
	return o.await(t, "a directory sync")
}

// Buffer returns memory for WriteThrough.
func (m *Mount) Buffer(size int) []byte {
	assert.That(size%env.BlockSize == 0, "the buffer size is a multiple of the block size")
	return make([]byte, size)
}

// Space is the room on the disk.
func (m *Mount) Space() (free, total int64) { return m.disk.free(), m.disk.config.Total }

// Full reports whether only little is left but for what is kept aside.
func (m *Mount) Full() bool { return m.disk.full() }

func (m *Mount) handle(n *inode, name string) *file {
	f := &file{mount: m, node: n, name: name, size: n.size, told: n.failures, place: len(m.files)}
	n.handles++
	f.hold(1)
	m.files = append(m.files, f)
	return f
}
