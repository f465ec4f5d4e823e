package disk

import "sync"

// slabPages is the number of pages allocated together. They fit in 64 KiB, whereas Go's allocator
// would round a single page up by about 20%.
const slabPages = 15

// slab is uninitialised memory for pages. A page is always written before it is read.
type slab [slabPages]page

// spareSlabs holds the slabs of closed disks for reuse. A campaign creates disks in quick
// succession, and allocating their pages would usually cost more than using them.
var spareSlabs struct {
	sync.Mutex
	list []*slab
}

// spareSlabsMax limits spareSlabs to 64 MiB.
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

// Close releases the disk's memory for reuse by other disks. The disk must not be used afterwards.
func (d *Disk) Close() {
	d.returnPages()
	spareSlabs.Lock()
	defer spareSlabs.Unlock()
	capacity := spareSlabsMax - len(spareSlabs.list)
	spareSlabs.list = append(spareSlabs.list, d.pages.slabs[:min(capacity, len(d.pages.slabs))]...)
	d.pages, d.root, d.changes, d.unclean = pagePool{}, &directory{}, nil, nil
}
