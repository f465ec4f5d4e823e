package disk

import (
	"slices"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim/fault"
)

// directory holds the entries that programs see and the entries that survive a power loss, both
// sorted by name.
type directory struct {
	visible []entry
	durable []entry
	// unsynced is an upper bound on the number of elements of Disk.changes that involve this
	// directory.
	unsynced int
}

type entry struct {
	name string
	file *inode
	dir  *directory
}

// is reports whether two entries refer to the same file or directory.
func (e entry) is(other entry) bool { return e.file == other.file && e.dir == other.dir }

func find(entries []entry, name string) (int, bool) {
	return slices.BinarySearchFunc(entries, name, func(e entry, name string) int {
		return strings.Compare(e.name, name)
	})
}

func put(entries []entry, e entry) []entry {
	i, exists := find(entries, e.name)
	if exists {
		entries[i] = e
		return entries
	}
	return slices.Insert(entries, i, e)
}

// change is a directory operation that is not yet durable. It removes fromName from the directory
// from and adds entry to the directory to. Either directory may be nil.
type change struct {
	from, to   *directory
	fromName   string
	entry      entry // for a rename, entry has the new name
	fromSynced bool
	toSynced   bool
	at         kafka.Instant
	// number is the value of Disk.changeCount after the change.
	number uint64
	// old is set if the change was pending at the last Trim.
	old bool
}

// apply makes the change durable.
func (c *change) apply() {
	if c.from != nil {
		i, exists := find(c.from.durable, c.fromName)
		if exists && c.from.durable[i].is(c.entry) {
			c.from.durable = slices.Delete(c.from.durable, i, i+1)
		}
	}
	if c.to != nil {
		c.to.durable = put(c.to.durable, c.entry)
	}
}

// synced records a sync of d and reports whether the change is now durable. A move between
// directories is durable only after both directories are synced.
func (c *change) synced(d *directory) bool {
	c.fromSynced = c.fromSynced || c.from == nil || c.from == d
	c.toSynced = c.toSynced || c.to == nil || c.to == d
	return c.fromSynced && c.toSynced
}

// changed records a change of visible entries.
func (d *Disk) changed(c change) {
	d.changeCount++
	c.number = d.changeCount
	c.at = d.scheduler.Now()
	d.changes = append(d.changes, c)
	if c.from != nil {
		c.from.unsynced++
	}
	if c.to != nil && c.to != c.from {
		c.to.unsynced++
	}
}

// concerns reports whether the change involves dir.
func (c *change) concerns(dir *directory) bool { return c.from == dir || c.to == dir }

// syncEntries makes durable the changes to dir that are among the disk's first count, which are
// those made before the sync started.
func (d *Disk) syncEntries(dir *directory, count uint64) {
	// Search backwards for the oldest change that involves dir, and start there. Thousands of earlier
	// changes may belong to directories that are never synced.
	kept, found := len(d.changes), 0
	for kept > 0 && found < dir.unsynced {
		if kept--; d.changes[kept].concerns(dir) {
			found++
		}
	}
	dir.unsynced = found
	for i := kept; i < len(d.changes); i++ {
		c := &d.changes[i]
		if c.number <= count && c.concerns(dir) && c.synced(dir) {
			c.apply()
			dir.unsynced--
			continue
		}
		if kept < i {
			d.changes[kept] = *c
		}
		kept++
	}
	clear(d.changes[kept:])
	d.changes = d.changes[:kept]
}

// walk returns the parent directory and the last element of a path.
func (d *Disk) walk(name string) (*directory, string, error) {
	dir := d.root
	for {
		first, rest, more := strings.Cut(name, "/")
		if len(first) > env.NameBytesMax {
			return nil, "", env.ErrIO
		}
		if !more {
			return dir, name, nil
		}
		i, exists := find(dir.visible, first)
		if !exists || dir.visible[i].dir == nil {
			return nil, "", env.ErrNotExist
		}
		dir, name = dir.visible[i].dir, rest
	}
}

// lookup returns the entry for a path, and its parent directory.
func (d *Disk) lookup(name string) (entry, *directory, error) {
	dir, last, err := d.walk(name)
	if err != nil {
		return entry{}, nil, err
	}
	i, exists := find(dir.visible, last)
	if !exists {
		return entry{}, nil, env.ErrNotExist
	}
	return dir.visible[i], dir, nil
}

// directoryNamed finds a directory; the empty name is the root.
func (d *Disk) directoryNamed(name string) (*directory, error) {
	if name == "" {
		return d.root, nil
	}
	e, _, err := d.lookup(name)
	if err != nil || e.dir == nil {
		return nil, env.ErrNotExist
	}
	return e.dir, nil
}

// link adds a new file or directory to dir.
func (d *Disk) link(dir *directory, e entry) {
	dir.visible = put(dir.visible, e)
	d.inodes.take()
	if e.file != nil {
		e.file.names++
	}
	d.changed(change{to: dir, entry: e})
}

func (d *Disk) unlink(dir *directory, i int) {
	e := dir.visible[i]
	dir.visible = slices.Delete(dir.visible, i, i+1)
	d.inodes.release()
	d.changed(change{from: dir, fromName: e.name, entry: e})
	if e.file != nil {
		e.file.names--
		e.file.reclaim()
	}
}

// rename moves an entry, replacing a file of the new name.
func (d *Disk) rename(from, to string) error {
	e, fromDir, err := d.lookup(from)
	if err != nil {
		return err
	}
	toDir, toName, err := d.walk(to)
	if err != nil {
		return err
	}
	if i, exists := find(toDir.visible, toName); exists {
		old := toDir.visible[i]
		if old.is(e) {
			return nil
		}
		if (old.dir != nil) != (e.dir != nil) || old.dir != nil && len(old.dir.visible) > 0 {
			return env.ErrExist
		}
		d.inodes.release()
		if old.file != nil {
			old.file.names--
			old.file.reclaim()
		}
	}
	i, _ := find(fromDir.visible, e.name)
	fromDir.visible = slices.Delete(fromDir.visible, i, i+1)
	fromName := e.name
	e.name = toName
	if e.file != nil {
		e.file.label, e.file.kind = to, d.kindOf(to)
	}
	toDir.visible = put(toDir.visible, e)
	d.changed(change{from: fromDir, fromName: fromName, to: toDir, entry: e})
	return nil
}

// RemoveAll durably removes a file or directory tree, as an operator would while no program runs.
// It reports whether the name existed.
func (d *Disk) RemoveAll(name string) bool {
	d.harm.Edits++
	d.noteCorruption(name)
	e, dir, err := d.lookup(name)
	if err != nil {
		return false
	}
	d.record(fault.DiskBitRot, "%s is removed", name)
	defer d.scheduler.Trace.Directed.Mute()()
	for e.dir != nil && len(e.dir.visible) > 0 {
		d.RemoveAll(name + "/" + e.dir.visible[0].name)
	}
	i, _ := find(dir.visible, e.name)
	d.unlink(dir, i)
	d.syncEntries(dir, d.changeCount)
	return true
}
