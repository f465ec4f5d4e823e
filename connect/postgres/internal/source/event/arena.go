package event

// arena allocates slices that are valid until reset. It grows to the size of the largest batch.
type arena[T any] struct{ used []T }

// take returns n zero elements. The result is never nil.
func (a *arena[T]) take(n int) []T {
	if cap(a.used)-len(a.used) <= n {
		a.used = make([]T, 0, 2*cap(a.used)+n+1)
	}
	start, end := len(a.used), len(a.used)+n
	a.used = a.used[:end]
	return a.used[start:end:end]
}

func (a *arena[T]) reset() {
	clear(a.used)
	a.used = a.used[:0]
}
