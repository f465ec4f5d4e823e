// Package order provides containers with a deterministic iteration order.
//
// State, output and event order must be identical in every run of a seed, so deterministic code
// never ranges over a Go map. Map iterates in key order. Heap returns its smallest element first,
// and equal elements in insertion order. Sort is like slices.SortFunc, but shares one
// implementation among element types, which keeps the executable small. Without treats a short
// slice, such as the replicas of a partition, as an ordered set.
//
// A container's behaviour depends only on the calls made to it, never on addresses or hashing. A
// container must not be modified during iteration.
//
// Read map.go first.
package order
