package state

import (
	"bytes"
	"slices"
)

const (
	// pageBytesMax is the size at which a page splits. It bounds the bytes that
	// one insertion moves.
	pageBytesMax = 4096
	slotBytes    = 12
)

// page holds adjacent entries of a tree.
type page struct {
	slots          []slot // in key order
	data           []byte // keys and values in any order, with gaps after removals
	liveBytes      int    // length of data without the gaps
	previous, next *page
}

// slot locates a key, data[start:middle], and its value, data[middle:end].
type slot struct{ start, middle, end uint32 }

func (p *page) key(i int) []byte {
	s := p.slots[i]
	return p.data[s.start:s.middle:s.middle]
}

func (p *page) value(i int) []byte {
	s := p.slots[i]
	return p.data[s.middle:s.end:s.end]
}

func (p *page) bytes() int { return p.liveBytes + len(p.slots)*slotBytes }

// search returns the index of the first key that is not less than key, and
// whether the two are equal.
func (p *page) search(key []byte) (int, bool) {
	low, high := 0, len(p.slots)
	for low < high {
		middle := (low + high) / 2
		switch bytes.Compare(p.key(middle), key) {
		case -1:
			low = middle + 1
		case 1:
			high = middle
		default:
			return middle, true
		}
	}
	return low, false
}

func (p *page) insert(i int, key, value []byte) {
	size := len(key) + len(value)
	if p.data == nil || len(p.data)+size > cap(p.data) {
		p.pack(size + min(p.liveBytes, pageBytesMax)/2)
	}
	start := len(p.data)
	p.data = append(append(p.data, key...), value...)
	p.slots = slices.Insert(p.slots, i,
		slot{uint32(start), uint32(start + len(key)), uint32(start + size)})
	p.liveBytes += size
}

// remove returns the length of the removed key and value.
func (p *page) remove(i int) int {
	size := int(p.slots[i].end - p.slots[i].start)
	p.slots = slices.Delete(p.slots, i, i+1)
	p.liveBytes -= size
	return size
}

// split moves the upper half of the entries to a new page. That page inherits
// the spare capacity, because keys often arrive in ascending order.
func (p *page) split() *page {
	half := len(p.slots) / 2
	right := &page{slots: p.slots, data: p.data, previous: p, next: p.next}
	for _, s := range p.slots[half:] {
		right.liveBytes += int(s.end - s.start)
	}
	p.slots, p.liveBytes = p.slots[:half], p.liveBytes-right.liveBytes
	p.shrink()
	right.slots = slices.Delete(right.slots, 0, half)
	if p.next != nil {
		p.next.previous = right
	}
	p.next = right
	return right
}

// unlink removes a page other than the first from the list of pages.
func (p *page) unlink() {
	p.previous.next = p.next
	if p.next != nil {
		p.next.previous = p.previous
	}
}

// shrink moves the page into buffers without spare capacity.
func (p *page) shrink() {
	p.slots = slices.Clone(p.slots)
	p.pack(0)
}

// pack copies the entries into a new buffer without gaps.
func (p *page) pack(spareBytes int) {
	data := slices.Grow([]byte{}, p.liveBytes+spareBytes)
	for i, s := range p.slots {
		start := uint32(len(data))
		data = append(data, p.data[s.start:s.end]...)
		p.slots[i] = slot{start, start + s.middle - s.start, uint32(len(data))}
	}
	p.data = data
}
