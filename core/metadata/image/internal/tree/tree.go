package tree

import (
	"iter"

	"odradek/core/assert"
)

// Tree is an immutable map ordered by a comparison function. Create one with New.
type Tree[K, V any] struct {
	root    *node[K, V]
	compare func(a, b K) int
}

type node[K, V any] struct {
	key   K
	value V
	// Invariant: neither child has more than weightRatio times the weight of the other.
	left, right *node[K, V]
	// size is the number of nodes in this subtree, including this one.
	size int
}

const (
	// weightRatio is the largest imbalance between siblings that needs no rotation.
	weightRatio = 3
	// rotationRatio decides between a single and a double rotation.
	rotationRatio = 2
)

// New returns an empty tree ordered by compare.
func New[K, V any](compare func(a, b K) int) Tree[K, V] { return Tree[K, V]{compare: compare} }

// Len returns the number of keys.
func Len[K, V any](t Tree[K, V]) int { return size(t.root) }

// Get returns the value of key, and reports whether the key is present.
func Get[K, V any](t Tree[K, V], key K) (value V, ok bool) {
	for n := t.root; n != nil; {
		switch order := t.compare(key, n.key); {
		case order < 0:
			n = n.left
		case order > 0:
			n = n.right
		default:
			return n.value, true
		}
	}
	return value, false
}

// Search returns the least key that satisfies f, or the zero key. As in sort.Search, f must be
// false up to some key and true from there on.
func Search[K, V any](t Tree[K, V], f func(K) bool) (least K) {
	for n := t.root; n != nil; {
		if f(n.key) {
			least, n = n.key, n.left
		} else {
			n = n.right
		}
	}
	return least
}

// Same reports in constant time whether two trees share all their nodes. Trees that do not may
// still have equal entries.
func Same[K, V any](a, b Tree[K, V]) bool { return a.root == b.root }

// Set returns a tree that maps key to value.
func Set[K, V any](t Tree[K, V], key K, value V) Tree[K, V] {
	return Tree[K, V]{insert(t, t.root, key, value), t.compare}
}

// Delete returns a tree without key.
func Delete[K, V any](t Tree[K, V], key K) Tree[K, V] {
	if _, ok := Get(t, key); !ok {
		return t
	}
	return Tree[K, V]{remove(t, t.root, key), t.compare}
}

// All yields the entries in key order.
func All[K, V any](t Tree[K, V]) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { walk(t.root, yield) }
}

// From yields the entries whose keys are at least first, in key order.
func From[K, V any](t Tree[K, V], first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { walkFrom(t, t.root, first, yield) }
}

// Unshared yields, in key order, the entries of a in [first, end) whose nodes b does not share.
// They include every entry that b lacks or maps to another value. If one tree was derived from the
// other, the cost depends on the number of changes.
func Unshared[K, V any](a, b Tree[K, V], first, end K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { walkUnshared(a.root, b, first, end, yield) }
}

func walkUnshared[K, V any](n *node[K, V], b Tree[K, V], first, end K, yield func(K, V) bool) bool {
	switch {
	case n == nil || hasNode(b, n):
		return true
	case b.compare(n.key, first) < 0:
		return walkUnshared(n.right, b, first, end, yield)
	case b.compare(n.key, end) >= 0:
		return walkUnshared(n.left, b, first, end, yield)
	}
	return walkUnshared(n.left, b, first, end, yield) && yield(n.key, n.value) &&
		walkUnshared(n.right, b, first, end, yield)
}

func hasNode[K, V any](t Tree[K, V], wanted *node[K, V]) bool {
	n := t.root
	for n != nil && n != wanted {
		if t.compare(wanted.key, n.key) < 0 {
			n = n.left
		} else {
			n = n.right
		}
	}
	return n != nil
}

func walk[K, V any](n *node[K, V], yield func(K, V) bool) bool {
	return n == nil || walk(n.left, yield) && yield(n.key, n.value) && walk(n.right, yield)
}

func walkFrom[K, V any](t Tree[K, V], n *node[K, V], first K, yield func(K, V) bool) bool {
	if n == nil {
		return true
	}
	if t.compare(n.key, first) < 0 {
		return walkFrom(t, n.right, first, yield)
	}
	return walkFrom(t, n.left, first, yield) && yield(n.key, n.value) && walk(n.right, yield)
}

func size[K, V any](n *node[K, V]) int {
	if n == nil {
		return 0
	}
	return n.size
}

func weight[K, V any](n *node[K, V]) int { return size(n) + 1 }

func insert[K, V any](t Tree[K, V], n *node[K, V], key K, value V) *node[K, V] {
	if n == nil {
		return &node[K, V]{key: key, value: value, size: 1}
	}
	switch order := t.compare(key, n.key); {
	case order < 0:
		return balance(n, insert(t, n.left, key, value), n.right)
	case order > 0:
		return balance(n, n.left, insert(t, n.right, key, value))
	}
	return &node[K, V]{key, value, n.left, n.right, n.size}
}

func remove[K, V any](t Tree[K, V], n *node[K, V], key K) *node[K, V] {
	assert.That(n != nil, "the key to remove is in the tree")
	switch order := t.compare(key, n.key); {
	case order < 0:
		return balance(n, remove(t, n.left, key), n.right)
	case order > 0:
		return balance(n, n.left, remove(t, n.right, key))
	case n.left == nil:
		return n.right
	case n.right == nil:
		return n.left
	}
	next := n.right
	for next.left != nil {
		next = next.left
	}
	return balance(next, n.left, remove(t, n.right, next.key))
}

// join returns a node with n's entry and the given children, without rebalancing.
func join[K, V any](n, left, right *node[K, V]) *node[K, V] {
	return &node[K, V]{n.key, n.value, left, right, size(left) + size(right) + 1}
}

// balance is like join, but rotates if one child is too heavy.
func balance[K, V any](n, left, right *node[K, V]) *node[K, V] {
	switch {
	case weight(left) > weightRatio*weight(right):
		return rotateRight(n, left, right)
	case weight(right) > weightRatio*weight(left):
		return rotateLeft(n, left, right)
	}
	return join(n, left, right)
}

func rotateLeft[K, V any](n, left, right *node[K, V]) *node[K, V] {
	inner := right.left
	if weight(inner) < rotationRatio*weight(right.right) {
		return join(right, join(n, left, inner), right.right)
	}
	return join(inner, join(n, left, inner.left), join(right, inner.right, right.right))
}

func rotateRight[K, V any](n, left, right *node[K, V]) *node[K, V] {
	inner := left.right
	if weight(inner) < rotationRatio*weight(left.left) {
		return join(left, left.left, join(n, inner, right))
	}
	return join(inner, join(left, left.left, inner.left), join(n, inner.right, right))
}
