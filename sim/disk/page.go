package disk

import "odradek/core/env"

// pageSize is the unit of the page cache. sectorSize is the unit that the device writes atomically.
const (
	pageSize       = env.BlockSize
	sectorSize     = 512
	sectorsPerPage = pageSize / sectorSize
)

// page is 4 KiB of data, copied on write if it has more than one holder. A nil page reads as zeros.
type page struct {
	holders int32
	data    [pageSize]byte
}

// pagePool reuses released pages, so that overwriting a synced file does not allocate.
type pagePool struct {
	free []*page
	// slabs back all of the pool's pages, unless collected is set. New pages are then allocated one by
	// one, so that the garbage collector can free those of deleted files.
	slabs     []*slab
	collected bool
}

// pooledPagesMax limits the free list to 4 MiB.
const pooledPagesMax = 1024

func (p *pagePool) blank() *page {
	g := p.take()
	clear(g.data[:])
	return g
}

func (p *pagePool) copyOf(from *page) *page {
	if from == nil {
		return p.blank()
	}
	g := p.take()
	g.data = from.data
	return g
}

// replacement returns a copy of from. If whole is set, the caller will overwrite the entire page,
// so it returns an uninitialised page instead.
func (p *pagePool) replacement(from *page, whole bool) *page {
	if whole {
		return p.take()
	}
	return p.copyOf(from)
}

// take returns an uninitialised page with one holder.
func (p *pagePool) take() *page {
	n := len(p.free)
	if n == 0 && p.collected {
		return &page{holders: 1}
	}
	if n == 0 {
		fresh := takeSlab()
		p.slabs = append(p.slabs, fresh)
		for i := range fresh {
			p.free = append(p.free, &fresh[i])
		}
		n = slabPages
	}
	g := p.free[n-1]
	p.free[n-1] = nil
	p.free = p.free[:n-1]
	g.holders = 1
	return g
}

func (g *page) hold() *page {
	if g != nil {
		g.holders++
	}
	return g
}

func (p *pagePool) drop(g *page) {
	if g == nil {
		return
	}
	g.holders--
	if g.holders == 0 && len(p.free) < pooledPagesMax {
		p.free = append(p.free, g)
	}
}

// mixed returns a torn page. Sector i comes from new if bit i of mask is set, and otherwise from
// old.
func (p *pagePool) mixed(old, new *page, mask uint64) *page {
	g := p.copyOf(old)
	for i := range sectorsPerPage {
		if mask>>i&1 == 0 {
			continue
		}
		sector := g.data[i*sectorSize : (i+1)*sectorSize]
		if new == nil {
			clear(sector)
		} else {
			copy(sector, new.data[i*sectorSize:])
		}
	}
	return g
}

func pagesOf(size int64) int { return int((size + pageSize - 1) / pageSize) }
