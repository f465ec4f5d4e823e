package state

import (
	"strings"

	"github.com/tidwall/btree"
)

// tree hides a btree.BTreeG from the importers of this package: see package opaque. All trees hold
// pointers, because each other item type would add a copy of the B-tree's code, about 100 kB.
type tree[T any] interface {
	Len() int
	Get(key T) (T, bool)
	Set(item T) (T, bool)
	Delete(key T) (T, bool)
	Scan(visit func(T) bool)
	Ascend(pivot T, visit func(T) bool)
	Descend(pivot T, visit func(T) bool)
}

func newTree[T any](compare func(a, b T) int) tree[T] {
	less := func(a, b T) bool { return compare(a, b) < 0 }
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
}

// forkTree returns a copy in constant time. Only the copy may be changed afterwards.
func forkTree[T any](t tree[T]) tree[T] {
	original := *t.(*btree.BTreeG[T]) // Copy writes to its receiver, which others may be reading
	return original.Copy()
}

// table is a sorted map whose zero value is empty.
type table[V any] struct{ rows tree[*row] }

type row struct {
	key   string
	value any
}

// newRows and forkRows keep the B-tree out of the methods of table, which importers compile.
func newRows() tree[*row] {
	return newTree(func(a, b *row) int { return strings.Compare(a.key, b.key) })
}

func forkRows(rows tree[*row]) tree[*row] { return forkTree(rows) }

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
		t.rows = newRows()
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
	return table[V]{forkRows(t.rows)}
}
