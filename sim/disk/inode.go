package disk

import (
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
)

// flags describe the state of a cached page relative to the platter, which is the device's durable
// copy.
type flags uint8

const (
	// dirty: the next sync must write the page.
	dirty flags = 1 << iota
	// cold: reading the page waits for the device.
	cold
	// diverged: the page is clean but differs from the platter, because a sync failed or a stored bit
	// flipped. Eviction exposes the platter's version.
	diverged
	// bad: the device cannot read the page.
	bad
)

// inode holds a file's contents, independent of its names.
//
// Invariants: cache, platter and flags have the same length. A page that is not dirty, diverged or
// part of an in-flight sync is shared by cache and platter. dirtyPages holds exactly the indexes
// with the dirty flag.
type inode struct {
	disk   *Disk
	number uint64
	// label is the file's latest name, for the event log. kind is derived from it.
	label string
	kind  *fileKind

	cache   []*page
	platter []*page
	flags   []flags
	// size is the visible size. durableSize is the size that survives a power loss.
	size        int64
	durableSize int64
	dirtyPages  []int32
	// reserved is the number of leading pages that are allocated, whether written or not. blocks
	// counts all allocated pages.
	reserved int
	blocks   int

	// The file's space is freed once names, handles and pins are all zero.
	names, handles, pins int
	ranges               []pinnedRange
	// failures counts the syncs and write-behinds (see StartWriteback) that failed.
	failures uint32
	// dirtySince is when the file became unclean or, if that is later, when its last sync started.
	dirtySince kafka.Instant
	// lastWrite is the completion time of the latest sync or write-behind.
	lastWrite kafka.Instant
	// lastThrough is the last successful write-through.
	lastThrough through
	// syncs counts the in-flight operations that hold a snapshot of the file's pages; see freeze.
	syncs   int
	unclean bool
	freed   bool
	// wrong lists the bytes that bit flips and edits have changed.
	wrong []wrongByte
	// tracker is the handle that is tracked, or nil; see cache.go.
	tracker *file
}

// through describes a completed write-through. A disk numbers them in completion order.
type through struct {
	number uint64
	ended  kafka.Instant
	from   int64
	to     int64
}

// covers returns the write-through's number if it wrote that byte, otherwise 0.
func (t *through) covers(at int64) uint64 {
	if at < t.from || at >= t.to {
		return 0
	}
	return t.number
}

type pinnedRange struct{ position, length int64 }

func (n *inode) grow(pages int) {
	for len(n.cache) < pages {
		n.cache = append(n.cache, nil)
		n.platter = append(n.platter, nil)
		n.flags = append(n.flags, 0)
	}
}

// write copies p to the cache and extends the file. It writes only part of p if the disk fills up.
func (n *inode) write(p []byte, position int64) (written int, err error) {
	n.noteIntended(p, position)
	n.grow(pagesOf(position + int64(len(p))))
	for written < len(p) {
		at := position + int64(written)
		g, err := n.writable(int(at/pageSize), at%pageSize == 0 && len(p)-written >= pageSize)
		if err != nil {
			return written, err
		}
		written += copy(g.data[at%pageSize:], p[written:])
		n.resize(max(n.size, position+int64(written)))
	}
	return written, nil
}

// writable returns cache page i for writing, and marks it dirty. If whole is set, the caller must
// overwrite the entire page, whose contents are undefined.
func (n *inode) writable(i int, whole bool) (*page, error) {
	if !whole {
		n.warm(i, i+1)
	}
	g := n.cache[i]
	if g == nil {
		if i >= n.reserved {
			if !n.disk.fits(1) {
				return nil, env.ErrNoSpace
			}
			n.allocate(1)
		} else if _, lost := n.disk.losesReserve(n); lost {
			return nil, env.ErrNoSpace
		}
		n.cache[i] = n.disk.pages.replacement(nil, whole)
	} else if g.holders > 1 {
		n.cache[i] = n.disk.pages.replacement(g, whole)
		n.disk.pages.drop(g)
	}
	n.markDirty(i)
	return n.cache[i], nil
}

// markDirty marks page i dirty. A dirty page is in memory.
func (n *inode) markDirty(i int) {
	if n.flags[i]&dirty == 0 {
		n.dirtyPages = append(n.dirtyPages, int32(i))
		n.disk.markUnclean(n)
	}
	n.flags[i] = n.flags[i]&^(cold|diverged) | dirty
}

func (n *inode) resize(size int64) {
	if size != n.size {
		n.size = size
		n.disk.markUnclean(n)
	}
}

func (n *inode) allocate(pages int) {
	n.blocks += pages
	n.disk.used += int64(pages)
}

// truncate sets the file size. Each removed page becomes a nil cache page that is marked dirty,
// because the platter keeps the old contents until the next sync.
func (n *inode) truncate(size int64) {
	n.releaseReserved(pagesOf(size))
	if size >= n.size {
		n.grow(pagesOf(size))
		n.resize(size)
		return
	}
	assert.That(n.pinnedEnd() <= size, "a pinned file range is never truncated")
	keep := pagesOf(size)
	for i := keep; i < len(n.cache); i++ {
		n.discardPage(i)
	}
	if rest := size % pageSize; rest != 0 && n.cache[keep-1] != nil {
		g, err := n.writable(keep-1, false)
		assert.That(err == nil, "an existing page needs no new space")
		clear(g.data[rest:])
	}
	n.resize(size)
}

// releaseReserved shrinks the reservation to the given number of pages. Pages with data stay
// allocated.
func (n *inode) releaseReserved(pages int) {
	for ; n.reserved > pages; n.reserved-- {
		if i := n.reserved - 1; i >= len(n.cache) || n.cache[i] == nil {
			n.allocate(-1)
		}
	}
}

func (n *inode) discardPage(i int) {
	if n.cache[i] == nil && n.platter[i] == nil {
		return
	}
	if n.cache[i] != nil && i >= n.reserved {
		n.allocate(-1)
	}
	n.disk.pages.drop(n.cache[i])
	n.cache[i] = nil
	n.markDirty(i)
}

// preallocate allocates size bytes and extends the file to that size.
func (n *inode) preallocate(size int64) error {
	n.grow(pagesOf(size))
	if err := n.reserve(size); err != nil {
		return err
	}
	n.resize(max(n.size, size))
	return nil
}

// reserve allocates the pages up to end.
func (n *inode) reserve(end int64) error {
	want := pagesOf(end)
	missing := 0
	for i := n.reserved; i < want; i++ {
		if i >= len(n.cache) || n.cache[i] == nil {
			missing++
		}
	}
	if !n.disk.fitsOutsideReserve(missing) {
		return env.ErrNoSpace
	}
	n.allocate(missing)
	n.reserved = max(n.reserved, want)
	return nil
}

// read copies from the page cache, stopping at the end of the file.
func (n *inode) read(p []byte, position int64) int {
	if position >= n.size {
		return 0
	}
	p = p[:min(int64(len(p)), n.size-position)]
	for done := 0; done < len(p); {
		at := position + int64(done)
		within := int(at % pageSize)
		part := p[done:min(len(p), done+pageSize-within)]
		if g := n.cache[at/pageSize]; g == nil {
			clear(part)
		} else {
			copy(part, g.data[within:])
		}
		done += len(part)
	}
	return len(p)
}

// stored returns the durable contents.
func (n *inode) stored() []byte {
	content := make([]byte, len(n.platter)*pageSize)
	for i, g := range n.platter {
		if g != nil {
			copy(content[i*pageSize:], g.data[:])
		}
	}
	return content[:min(int64(len(content)), n.durableSize)]
}

// span returns the pages that cover a byte range, clipped to the file size.
func (n *inode) span(position, length int64) (first, end int) {
	if length <= 0 || position >= n.size {
		return 0, 0
	}
	return int(position / pageSize), pagesOf(min(position+length, n.size))
}

// has reports whether any page of [first, end) has one of the flags.
func (n *inode) has(first, end int, any flags) bool {
	for i := first; i < end; i++ {
		if n.flags[i]&any != 0 {
			return true
		}
	}
	return false
}

// warm marks [first, end) as in memory.
func (n *inode) warm(first, end int) {
	if n.has(first, end, cold) {
		n.tracker = nil
	}
	for i := first; i < end; i++ {
		n.flags[i] &^= cold
	}
}

// evict evicts page i if it is clean, so that the next read comes from the platter.
func (n *inode) evict(i int) bool {
	if n.flags[i]&dirty != 0 || n.syncs > 0 {
		return false
	}
	if n.flags[i]&diverged != 0 {
		n.disk.pages.drop(n.cache[i])
		n.cache[i] = n.platter[i].hold()
	}
	n.flags[i] = n.flags[i]&^diverged | cold
	return true
}

// reclaim frees the file's space once nothing refers to it.
func (n *inode) reclaim() {
	if n.names == 0 && n.handles == 0 && n.pins == 0 && len(n.ranges) == 0 && !n.freed {
		n.freed, n.kind.deleted = true, n
		n.disk.used -= int64(n.blocks)
	}
}

func (n *inode) pinRange(position, length int64) {
	n.ranges = append(n.ranges, pinnedRange{position, length})
}

func (n *inode) unpinRange(position, length int64) {
	for i, r := range n.ranges {
		if r == (pinnedRange{position, length}) {
			last := len(n.ranges) - 1
			n.ranges[i] = n.ranges[last]
			n.ranges = n.ranges[:last]
			n.reclaim()
			return
		}
	}
	assert.Unreachable("a range is unpinned only if it was pinned")
}

// pinnedEnd returns the highest end of any pinned range.
func (n *inode) pinnedEnd() int64 {
	end := int64(0)
	for _, r := range n.ranges {
		end = max(end, r.position+r.length)
	}
	return end
}
