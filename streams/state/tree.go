package state

import (
	"bytes"

	"github.com/tidwall/btree"
)

// tree is an ordered map: a B-tree of pages. Entries are packed into pages, so the garbage
// collector traces a few objects per page rather than per entry.
type tree struct {
	// pages is ordered by lower bound. The first page's bound is empty, and only
	// that page may have no entries.
	pages   *btree.BTreeG[boundedPage]
	written boundedPage // the last page written; the next access often hits it too
	bytes   int64       // total length of keys and values
}

// boundedPage holds the keys from low up to the next page's bound.
type boundedPage struct {
	low []byte
	*page
}

func newTree() *tree {
	less := func(a, b boundedPage) bool { return bytes.Compare(a.low, b.low) < 0 }
	t := &tree{pages: btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})}
	t.written.page = &page{}
	t.pages.Set(t.written)
	return t
}

func (t *tree) pageOf(key []byte) (found boundedPage) {
	if p := t.written; len(p.slots) > 0 && bytes.Compare(key, p.low) >= 0 &&
		(p.next == nil || bytes.Compare(key, p.key(len(p.slots)-1)) <= 0) {
		return p
	}
	t.pages.Descend(boundedPage{low: key}, func(p boundedPage) bool {
		found = p
		return false
	})
	return found
}

func (t *tree) get(key []byte) ([]byte, bool) {
	p := t.pageOf(key)
	if i, found := p.search(key); found {
		return p.value(i), true
	}
	return nil, false
}

func (t *tree) set(key, value []byte) {
	p := t.pageOf(key)
	t.written = p
	i, found := p.search(key)
	if found && len(p.value(i)) == len(value) {
		copy(p.value(i), value)
		return
	}
	if found {
		t.bytes -= int64(p.remove(i))
	}
	p.insert(i, key, value)
	t.bytes += int64(len(key) + len(value))
	if p.bytes() > pageBytesMax && len(p.slots) > 1 {
		right := p.split()
		t.pages.Set(boundedPage{bytes.Clone(right.key(0)), right})
	}
}

func (t *tree) delete(key []byte) {
	p := t.pageOf(key)
	t.written = p
	i, found := p.search(key)
	if !found {
		return
	}
	t.bytes -= int64(p.remove(i))
	switch {
	case len(p.slots) == 0 && len(p.low) > 0:
		p.unlink()
		t.pages.Delete(p)
	case p.liveBytes < cap(p.data)/8:
		p.shrink()
	}
}

func (t *tree) ascend(from, to []byte, visit func(key, value []byte) bool) {
	p := t.pageOf(from).page
	for i, _ := p.search(from); p != nil; p, i = p.next, 0 {
		for ; i < len(p.slots); i++ {
			if to != nil && bytes.Compare(p.key(i), to) >= 0 || !visit(p.key(i), p.value(i)) {
				return
			}
		}
	}
}

func (t *tree) descend(from, to []byte, visit func(key, value []byte) bool) {
	last, _ := t.pages.Max()
	p, end := last.page, len(last.slots)
	if to != nil {
		p = t.pageOf(to).page
		end, _ = p.search(to)
	}
	for {
		for i := end - 1; i >= 0; i-- {
			if bytes.Compare(p.key(i), from) < 0 || !visit(p.key(i), p.value(i)) {
				return
			}
		}
		if p = p.previous; p == nil {
			return
		}
		end = len(p.slots)
	}
}
