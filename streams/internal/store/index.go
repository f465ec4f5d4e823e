package store

import (
	"bytes"

	"github.com/tidwall/btree"
)

// index orders the dirty entries by key. Scans update it on demand, so a store
// that is never scanned does not pay for it.
type index struct {
	tree  entryTree // holds the first tree.Len() entries of Store.dirty
	hint  btree.PathHint
	pivot *entry
}

// entryTree hides a btree.BTreeG, which every package of an application would otherwise compile
// again: see package opaque.
type entryTree interface {
	Len() int
	Clear()
	SetHint(*entry, *btree.PathHint) (*entry, bool)
	Delete(*entry) (*entry, bool)
	Reverse(visit func(*entry) bool)
	AscendHint(pivot *entry, visit func(*entry) bool, hint *btree.PathHint)
	DescendHint(pivot *entry, visit func(*entry) bool, hint *btree.PathHint)
}

func newIndex() index {
	less := func(a, b *entry) bool { return bytes.Compare(a.key, b.key) < 0 }
	return index{tree: btree.NewBTreeGOptions(less, btree.Options{NoLocks: true}), pivot: &entry{}}
}

func (x *index) update(dirty []*entry) {
	for _, e := range dirty[x.tree.Len():] {
		x.tree.SetHint(e, &x.hint)
	}
}

func (x *index) removeLast(dirty []*entry) {
	if x.tree.Len() == len(dirty) {
		x.tree.Delete(dirty[len(dirty)-1])
	}
}

// walk visits the entries in key order, starting at key, inclusive. A nil key visits all entries.
func (x *index) walk(key []byte, reverse bool, visit func(*entry) bool) {
	x.pivot.key = key
	switch {
	case !reverse:
		x.tree.AscendHint(x.pivot, visit, &x.hint)
	case key == nil:
		x.tree.Reverse(visit)
	default:
		x.tree.DescendHint(x.pivot, visit, &x.hint)
	}
}
