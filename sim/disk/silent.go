package disk

import (
	"bytes"
	"slices"

	"odradek/sim/chance"
	"odradek/sim/fault"
)

// A device can report success for a write that it has not stored:
//
//   - After a lost write, the blocks keep their old contents. A newly allocated block holds zeros,
//     or the data of the deleted file that had the block before.
//   - A misdirected write is also lost, and overwrites other blocks of the same or another file.
//
// The page cache hides both until eviction or a power loss. A write-through bypasses the cache, so
// its loss is visible at once. File sizes and directories are never affected.

// requestPagesMax is the size of the largest device request, which is the unit that a fault hits.
const requestPagesMax = 8

// BadBlock is a block that a lost or misdirected write has left with wrong contents.
type BadBlock struct {
	// Name is the file's name at the time of the write.
	Name string
	// Stale is set if the block holds the data of a deleted file of the same kind.
	Stale bool

	file  *inode
	index int
	// size is the file's size at the time of the write.
	size int64
	// right is what the block should hold, and wrong what it held after the fault.
	right, wrong *page
}

// BadBlocks returns all blocks that lost and misdirected writes have affected, oldest first.
func (d *Disk) BadBlocks() []BadBlock { return d.badBlocks }

// Visible reports whether a read of the block would now return the wrong contents.
func (b BadBlock) Visible() bool { return !b.file.freed && b.isWrong(b.file.cache[b.index]) }

// length returns how many of the block's bytes have belonged to the file since the write.
func (b BadBlock) length() int64 {
	return max(0, min(pageSize, min(b.size, b.file.size)-int64(b.index)*pageSize))
}

// isWrong reports whether a version of the block has the wrong contents. It compares bytes, because
// a power loss replaces the last page of a file with a copy.
func (b BadBlock) isWrong(g *page) bool {
	return g != nil && b.length() > 0 && bytes.HasPrefix(g.data[:], b.wrong.data[:b.length()])
}

// Introduces reports whether the block's wrong contents have some bytes that the right ones lack.
func (b BadBlock) Introduces(p []byte) bool {
	belongs := b.right != nil && bytes.Contains(b.right.data[:], p)
	return !belongs && bytes.Contains(b.wrong.data[:], p)
}

// InLastThrough reports whether the block was part of the write-through with the given sequence
// number (see LastThrough), and its file has had no other since.
func (b BadBlock) InLastThrough(number uint64) bool {
	return number > 0 && b.file.lastThrough.covers(int64(b.index)*pageSize) == number
}

// Restore gives the block its right contents, unless it has been overwritten. It is for damage that
// no program could detect.
func (b BadBlock) Restore() {
	for _, pages := range [][]*page{b.file.platter, b.file.cache} {
		if b.isWrong(pages[b.index]) {
			b.file.disk.pages.drop(pages[b.index])
			pages[b.index] = b.right.hold()
		}
	}
}

// Intended is like Contents, but undoes the lost and misdirected writes, as a backup would. It
// returns nil if the file does not exist.
func (d *Disk) Intended(name string) []byte {
	contents, ok := d.Contents(name)
	if !ok {
		return nil
	}
	e, _, _ := d.lookup(name)
	copy(contents, d.intended[e.file])
	return contents
}

// noteIntended repeats a write in the intended contents of a file that has had a bad block.
func (n *inode) noteIntended(p []byte, position int64) {
	contents, ok := n.disk.intended[n]
	if !ok {
		return
	}
	contents = append(contents, make([]byte, max(int(position)+len(p)-len(contents), 0))...)
	copy(contents[position:], p)
	n.disk.intended[n] = contents
}

// Misdirect overwrites the durable blocks of a file from the given one on, as a write that was
// meant for another file would. The page cache keeps its versions. It stops at a block with
// unsynced changes.
func (d *Disk) Misdirect(name string, block int, data []byte) {
	e, _, _ := d.lookup(name)
	n := e.file
	for part := range slices.Chunk(data, pageSize) {
		if n.syncs > 0 || n.flags[block]&dirty != 0 || n.platter[block] == nil {
			return
		}
		var contents page
		copy(contents.data[:], part)
		n.spoil(block, &contents, false)
		d.alarm(fault.DiskMisdirectedWrite, n)
		block++
	}
}

// EvictAll evicts every clean page, as memory pressure does.
func (d *Disk) EvictAll() {
	d.record(fault.DiskEvict, "all clean pages")
	d.eachFile(d.root, func(n *inode) {
		for i := range pagesOf(n.size) {
			n.evict(i)
		}
	})
}

// store writes a snapshot from freeze to the platter, subject to Disk.SilentFault.
func (n *inode) store(frozen []frozenPage) {
	if n.disk.SilentFault == nil {
		n.settle(frozen)
		return
	}
	var written []int
	for _, f := range frozen {
		if f.page != nil { // nil is a truncation, which changes only the file system's metadata
			written = append(written, int(f.index))
		}
	}
	slices.Sort(written)
	n.writeSilently(written, func() { n.settle(frozen) })
}

// storeThrough writes blocks to the platter and the cache, subject to Disk.SilentFault.
func (n *inode) storeThrough(first int, data []byte) {
	n.noteIntended(data, int64(first)*pageSize)
	var written []int
	for i := 0; n.disk.SilentFault != nil && i < len(data)/pageSize; i++ {
		written = append(written, first+i)
	}
	for _, i := range n.writeSilently(written, func() {
		for i := range len(data) / pageSize {
			n.through(first+i, data[i*pageSize:(i+1)*pageSize])
		}
	}) {
		n.evict(i)
	}
}

// writeSilently calls write, which stores the given pages on the platter. If Disk.SilentFault
// chooses a fault, it then reverts one device request and returns the pages of that request.
func (n *inode) writeSilently(pages []int, write func()) (lost []int) {
	d := n.disk
	kind, value := fault.Operation, uint64(0)
	if len(pages) > 0 {
		kind, value = d.SilentFault(n.label)
	}
	if value == 0 {
		write()
		return nil
	}
	pick := chance.New(value, "silent fault")
	lost = drawRequest(pages, &pick)
	old := make([]*page, len(lost))
	for k, i := range lost {
		old[k] = n.platter[i].hold()
	}
	write()
	d.alarm(kind, n)
	if kind == fault.DiskMisdirectedWrite {
		n.misdirect(lost, &pick)
	}
	deleted, recycled := n.kind.deleted, pick.OneIn(2)
	for k, i := range lost {
		stale := old[k] == nil && recycled && deleted != nil && i < len(deleted.platter) &&
			deleted.platter[i] != nil
		if stale {
			old[k] = deleted.platter[i].hold()
		}
		n.spoil(i, old[k], stale)
		d.pages.drop(old[k])
	}
	return lost
}

// drawRequest chooses consecutive pages from a sorted list. Half of the requests start at the first
// page, where headers are.
func drawRequest(pages []int, pick *chance.Stream) []int {
	if pick.OneIn(2) {
		pages = pages[pick.Below(uint64(len(pages))):]
	}
	length, limit := 1, min(len(pages), 1+int(pick.Below(requestPagesMax)))
	for length < limit && pages[length] == pages[0]+length {
		length++
	}
	return pages[:length]
}

// misdirect copies the given pages from the platter to other allocated blocks. In half of the cases
// it prefers the same position in another file of the same kind, where the data looks most
// plausible.
func (n *inode) misdirect(pages []int, pick *chance.Stream) {
	var all, alike []*inode
	n.disk.eachFile(n.disk.root, func(other *inode) {
		if other.durableSize > 0 {
			all = append(all, other)
		}
		if other != n && other.kind == n.kind && pages[0] < pagesOf(other.durableSize) {
			alike = append(alike, other)
		}
	})
	target, first := n, pages[0]
	if len(alike) > 0 && pick.OneIn(2) {
		target = alike[pick.Below(uint64(len(alike)))]
	} else if len(all) > 0 {
		target = all[pick.Below(uint64(len(all)))]
		first = int(pick.Below(uint64(pagesOf(target.durableSize))))
	}
	for k, i := range pages {
		at := first + k
		if at < len(target.platter) && target.platter[at] != nil &&
			(target != n || !slices.Contains(pages, at)) {
			target.spoil(at, n.platter[i], false)
		}
	}
	n.disk.alarm(fault.DiskMisdirectedWrite, target)
}

// spoil replaces page i on the platter with a copy of contents. The page cache keeps its version.
func (n *inode) spoil(i int, contents *page, stale bool) {
	d := n.disk
	if d.intended == nil {
		d.intended = map[*inode][]byte{}
	}
	if d.intended[n] == nil {
		d.intended[n] = make([]byte, n.size)
		n.read(d.intended[n], 0)
	}
	b := BadBlock{Name: n.label, Stale: stale, file: n, index: i, size: n.size, right: n.platter[i],
		wrong: d.pages.copyOf(contents)}
	d.badBlocks = append(d.badBlocks, b)
	d.harm.Flips++
	d.noteCorruption(n.label)
	n.platter[i] = b.wrong.hold()
	if n.flags[i]&dirty == 0 {
		n.flags[i] |= diverged
	}
	if n.flags[i]&cold != 0 {
		n.evict(i)
	}
}
