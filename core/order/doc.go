// Package order provides containers with a deterministic iteration order.
//
// State, output and event order must be identical in every run of a seed, so deterministic code
// never ranges over a Go map. Map iterates in key order. Heap returns its smallest element and
// uses no tie-breaker beyond the given ordering. Sort sorts slices of structs while keeping the
// binary small.
//
// Their behaviour depends only on the calls made to them, never on addresses or hashing. A
// container must not be modified during iteration.
//
// Read map.go first.
package order
