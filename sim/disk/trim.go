package disk

import "slices"

// Trim releases the memory of deleted files. A long run calls it periodically.
//
// It narrows the outcomes of a later power loss to some that are legal anyway: directory operations
// from before the previous call become durable, as in a file system's periodic commit, and a
// deleted file that reappears has lost all of its unsynced writes.
func (d *Disk) Trim() {
	d.commitOldChanges()
	for _, n := range d.unclean {
		n.unclean = !n.freed
	}
	d.unclean = slices.DeleteFunc(d.unclean, func(n *inode) bool { return n.freed })
	d.pages.slabs = nil
	d.pages.collected = true
	clear(d.kindsByName)
}

func (d *Disk) commitOldChanges() {
	committed := 0 // the old changes are at the front
	for i := range d.changes {
		c := &d.changes[i]
		if c.old {
			committed++
		}
		c.old = true
	}
	d.commitChanges(committed)
}

// commitChanges makes the first count directory changes durable.
func (d *Disk) commitChanges(count int) {
	for i := range count {
		d.changes[i].apply()
	}
	d.changes = slices.Delete(d.changes, 0, count)
}
