package disktest

import (
	"cmp"

	"odradek/core/env"
	"odradek/core/order"
)

// sector is the device's atomic write size, in bytes.
const sector = 512

// Choose returns a number in [0, n).
type Choose func(n int) int

// Kill returns the disk as a process kill leaves it, with all writes intact. Handles on d do not
// affect the new disk.
func (d *Disk) Kill() *Disk {
	return &Disk{root: copyDirectory(d.root, nil, map[*inode]*inode{}), Cold: d.Cold}
}

// PowerLoss returns the disk as a power loss leaves it. choose decides the outcome of every
// unsynced block, file length and directory change.
func (d *Disk) PowerLoss(choose Choose) *Disk {
	return &Disk{root: copyDirectory(d.root, choose, map[*inode]*inode{}), Cold: d.Cold}
}

func copyDirectory(from *directory, choose Choose, seen map[*inode]*inode) *directory {
	to := newDirectory()
	entries := from.entries
	if choose != nil {
		survived := choose(len(from.changes) + 1)
		entries = cloneEntries(from.durable)
		for _, c := range from.changes[:survived] {
			applyTo(entries, c)
		}
	}
	for name, n := range entries.Entries() {
		copied := &node{}
		if n.dir != nil {
			copied.dir = copyDirectory(n.dir, choose, seen)
		} else {
			copied.file = copyInode(n.file, choose, seen)
		}
		to.entries.Put(name, copied)
		if choose != nil {
			to.durable.Put(name, copied)
		}
	}
	if choose == nil {
		carryChanges(from, to)
	}
	return to
}

// carryChanges copies the directory's sync state, so that unsynced changes stay unsynced after a
// kill.
func carryChanges(from, to *directory) {
	at := func(name string) *node {
		n, _ := to.entries.Get(name)
		return n
	}
	for name, n := range from.durable.Entries() {
		now, ok := from.entries.Get(name)
		if ok && now == n {
			to.durable.Put(name, at(name))
		} else if ok && n.dir == nil { // a power loss can bring back the file that was replaced
			to.durable.Put(name, &node{file: copyInode(n.file, nil, map[*inode]*inode{})})
		}
	}
	for name := range from.entries.Entries() {
		if durable, _ := to.durable.Get(name); durable != at(name) {
			to.changes = append(to.changes, change{name: name, node: at(name)})
		}
	}
}

func cloneEntries(from *order.Map[string, *node]) *order.Map[string, *node] {
	to := order.NewMap[string, *node](cmp.Compare[string])
	for name, n := range from.Entries() {
		to.Put(name, n)
	}
	return to
}

func copyInode(from *inode, choose Choose, seen map[*inode]*inode) *inode {
	if done, ok := seen[from]; ok {
		return done
	}
	to := newInode()
	seen[from] = to
	if choose == nil {
		to.cache = append(to.cache, from.cache...)
		to.stable = append(to.stable, from.stable...)
		to.dirty = append(to.dirty, from.dirty...)
		return to
	}
	size := len(from.stable)
	if len(from.cache) != size && choose(2) == 1 {
		size = len(from.cache)
	}
	to.cache = make([]byte, size)
	copy(to.cache, from.stable)
	for b, dirty := range from.dirty {
		if dirty {
			surviveBlock(to.cache, from.cache, b*env.BlockSize, choose)
		}
	}
	to.stable = append(to.stable, to.cache...)
	to.dirty = make([]bool, (size+env.BlockSize-1)/env.BlockSize)
	return to
}

// surviveBlock chooses whether a dirty block is old, new or torn.
func surviveBlock(to, from []byte, start int, choose Choose) {
	outcome := choose(3)
	for s := start; s < start+env.BlockSize; s += sector {
		if s >= len(to) || s >= len(from) || outcome == 0 {
			return
		}
		if outcome == 1 || choose(2) == 1 {
			copy(to[s:min(s+sector, len(to))], from[s:])
		}
	}
}
