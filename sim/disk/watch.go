package disk

import (
	"slices"

	"odradek/core/env"
	"odradek/core/env/diskguard"
	"odradek/sim/fault"
)

// CheckFiles implements env.Disk. It takes no time and is not subject to faults.
func (m *Mount) CheckFiles(files []env.WatchedFile, done func(found []error)) {
	found := make([]error, len(files))
	for i := 0; i < len(files) && !m.lane.Gone(); i++ {
		want := &files[i]
		e, _, err := m.disk.lookup(want.Name)
		held, isOpen := diskguard.Unwrap(want.File).(*file)
		switch {
		case m.disk.detached || err != nil || e.file == nil:
			found[i] = env.ErrRemoved
		case isOpen && held.node != e.file:
			found[i] = env.ErrReplaced
		case e.file.size < want.Size, isOpen && held.lostHeader(want.Header):
			found[i] = env.ErrTruncated
		}
	}
	done(found)
}

func (f *file) lostHeader(length int) bool {
	if !f.emptied || length == 0 {
		return false
	}
	header := make([]byte, length)
	f.node.read(header, 0)
	return slices.Max(header) == 0
}

// SetDetached sets whether the disk is missing from its path, as after a lazy unmount or a rename
// of the directory. A running process keeps using it through its open handles.
func (d *Disk) SetDetached(detached bool) { d.detached = detached }

// Empty truncates a file in place, as another program would while the file is open. It does
// nothing and returns false if the file is missing or is being sent.
func (d *Disk) Empty(name string) bool {
	e, _, err := d.lookup(name)
	if err != nil || e.file == nil || e.file.pinnedEnd() > 0 {
		return false
	}
	d.harm.Edits++
	d.noteCorruption(name)
	d.record(fault.DiskBitRot, "%s is emptied", name)
	e.file.truncate(0)
	for _, m := range d.mounts {
		for _, f := range m.files {
			f.emptied = f.emptied || f.node == e.file
		}
	}
	return true
}
