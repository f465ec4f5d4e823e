package opaque

import "iter"

// Map is the method set of *order.Map. Use it for fields of widely imported types.
type Map[K, V any] interface {
	Len() int
	Get(key K) (V, bool)
	Has(key K) bool
	Put(key K, value V)
	Delete(key K) bool
	Entries() iter.Seq2[K, V]
	From(first K) iter.Seq2[K, V]
	First() (K, V, bool)
}
