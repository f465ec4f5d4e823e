package state

import (
	"strings"

	"github.com/tidwall/btree"
)

// table is a sorted map whose zero value is empty. All trees of this package hold pointers, because
// each other item type would add a copy of the B-tree's code, about 100 kB, to the binary.
type table[V any] struct{ rows *btree.BTreeG[*row] }

type row struct {
	key   string
	value any
}

func (t *table[V]) get(key string) (value V, ok bool) {
	if t.rows != nil {
		if r, ok := t.rows.Get(&row{key: key}); ok {
			return r.value.(V), true
		}
	}
	return value, false
}

func (t *table[V]) set(key string, value V) {
	if t.rows == nil {
		t.rows = new(newTree(func(a, b *row) int { return strings.Compare(a.key, b.key) }))
	}
	t.rows.Set(&row{key, value})
}

func (t *table[V]) delete(key string) {
	if t.rows != nil {
		t.rows.Delete(&row{key: key})
	}
}

func (t *table[V]) empty() bool { return t.rows == nil || t.rows.Len() == 0 }

// scan visits the rows in the order of their keys, until visit returns false.
func (t *table[V]) scan(visit func(key string, value V) bool) {
	if t.rows != nil {
		t.rows.Scan(func(r *row) bool { return visit(r.key, r.value.(V)) })
	}
}

// fork returns a copy in constant time. Only the copy may be changed afterwards.
func (t *table[V]) fork() table[V] {
	if t.rows == nil {
		return table[V]{}
	}
	rows := *t.rows // Copy writes to its receiver, which other goroutines may be reading
	return table[V]{rows.Copy()}
}
