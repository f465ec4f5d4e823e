package disk

import "slices"

// Borrow fills a new disk with the state of source: its durable and cached data, and its operations
// in flight. The next call must be Kill, PowerLoss or LoseUnsynced, which resolve those operations.
// Faults of the device, such as unreadable pages or a lack of space, are not copied.
//
// The disks share their pages. d never changes source, which must not be used until d is closed.
// Borrow returns the number of shared pages, as a measure of its cost.
func (d *Disk) Borrow(source *Disk) (pages int) {
	c := cloner{disk: d, files: map[*inode]*inode{}, dirs: map[*directory]*directory{}}
	d.config.Total = source.config.Total
	d.numbers = source.numbers
	d.changeCount = source.changeCount
	d.used = source.used
	d.root = c.directory(source.root)
	d.changes = slices.Clone(source.changes)
	for i := range d.changes {
		one := &d.changes[i]
		one.from = c.directory(one.from)
		one.to = c.directory(one.to)
		one.entry = c.entry(one.entry)
	}
	for _, o := range source.operations {
		switch o.action {
		case doThrough:
			d.operations = append(d.operations,
				&operation{action: doThrough, file: c.file(o.file), data: o.data, position: o.position})
		case doSync:
			c.file(o.file).redirty(o.frozen)
		}
	}
	for _, w := range source.writeBehinds {
		c.file(w.file).redirty(w.frozen)
	}
	for _, n := range source.unclean {
		if clone := c.files[n]; clone != nil { // no crash brings back the others
			d.markUnclean(clone)
		}
	}
	return len(d.borrowed)
}

// redirty marks the pages of an unfinished sync as dirty. A power loss may then keep, tear or lose
// each of them, and a later sync covers them.
func (n *inode) redirty(frozen []frozenPage) {
	for _, f := range frozen {
		n.markDirty(int(f.index))
	}
}

// borrowedPage is a page of another disk, with its number of holders before it was borrowed.
type borrowedPage struct {
	page    *page
	holders int32
}

// returnPages undoes the effect of Borrow on the source's pages.
func (d *Disk) returnPages() {
	for _, b := range slices.Backward(d.borrowed) {
		b.page.holders = b.holders
	}
	d.borrowed = nil
}

// cloner copies each file and directory once, however many entries refer to it.
type cloner struct {
	disk  *Disk
	files map[*inode]*inode
	dirs  map[*directory]*directory
}

func (c *cloner) directory(dir *directory) *directory {
	clone := c.dirs[dir]
	if dir == nil || clone != nil {
		return clone
	}
	clone = &directory{unsynced: dir.unsynced}
	c.dirs[dir] = clone
	clone.visible = c.entries(dir.visible)
	clone.durable = c.entries(dir.durable)
	return clone
}

func (c *cloner) entries(list []entry) []entry {
	clones := make([]entry, len(list))
	for i, e := range list {
		clones[i] = c.entry(e)
	}
	return clones
}

func (c *cloner) entry(e entry) entry {
	if e.dir != nil {
		return entry{name: e.name, dir: c.directory(e.dir)}
	}
	return entry{name: e.name, file: c.file(e.file)}
}

func (c *cloner) file(n *inode) *inode {
	if clone := c.files[n]; clone != nil {
		return clone
	}
	clone := &inode{disk: c.disk, number: n.number, label: n.label, kind: c.disk.findKind(n.label),
		cache: c.pages(n.cache), platter: c.pages(n.platter), flags: slices.Clone(n.flags),
		size: n.size, durableSize: n.durableSize, dirtyPages: slices.Clone(n.dirtyPages),
		reserved: n.reserved, blocks: n.blocks, names: n.names, freed: n.freed}
	for i := range clone.flags {
		clone.flags[i] &^= bad
	}
	c.files[n] = clone
	return clone
}

func (c *cloner) pages(list []*page) []*page {
	for _, g := range list {
		if g != nil {
			c.disk.borrowed = append(c.disk.borrowed, borrowedPage{g, g.holders})
			g.hold()
		}
	}
	return slices.Clone(list)
}
