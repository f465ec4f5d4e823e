package disk

import "sync"

// pagesAtOnce is how many pages are allocated together: these take 64 KiB, and one alone takes a
// fifth more than it needs.
const pagesAtOnce = 15

// slab is memory for pages. What it holds is not defined: a page is written before it is read.
type slab [pagesAtOnce]page

// spareSlabs are those of disks that are closed. A campaign makes one disk after the other, and
// new memory costs more than what most pages are used for.
var spareSlabs struct {
	sync.Mutex
	list []*slab
}

// spareSlabsMax bounds what waits for the next disk: 64 MiB.
const spareSlabsMax = 1024

func takeSlab() *slab {
	spareSlabs.Lock()
	defer spareSlabs.Unlock()
	last := len(spareSlabs.list) - 1
	if last < 0 {
		return new(slab)
	}
	s := spareSlabs.list[last]
	spareSlabs.list = spareSlabs.list[:last]
	return s
}

// Close gives the disk's memory to those that come after it. It is empty then, and not used any
// more.
func (d *Disk) Close() {
	spareSlabs.Lock()
	defer spareSlabs.Unlock()
	room := spareSlabsMax - len(spareSlabs.list)
	spareSlabs.list = append(spareSlabs.list, d.pages.slabs[:min(room, len(d.pages.slabs))]...)
	d.pages, d.root, d.changes, d.unclean = pagePool{}, &directory{}, nil, nil
}
