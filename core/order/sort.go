package order

import "sort"

// Sort is like slices.SortFunc, but takes about 50% longer and adds less to the binary.
// slices.SortFunc generates 12 KB of code for each struct type, whereas Sort shares one
// implementation.
func Sort[T any](list []T, compare func(a, b T) int) { sort.Sort(&sorting[T]{list, compare}) }

// SortStable is like Sort, but keeps equal elements in their original order.
func SortStable[T any](list []T, compare func(a, b T) int) {
	sort.Stable(&sorting[T]{list, compare})
}

type sorting[T any] struct {
	list    []T
	compare func(a, b T) int
}

// Len implements sort.Interface.
func (s *sorting[T]) Len() int { return len(s.list) }

// Less implements sort.Interface.
func (s *sorting[T]) Less(i, j int) bool { return s.compare(s.list[i], s.list[j]) < 0 }

// Swap implements sort.Interface.
func (s *sorting[T]) Swap(i, j int) { s.list[i], s.list[j] = s.list[j], s.list[i] }
