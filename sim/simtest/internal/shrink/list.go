package shrink

import "slices"

// List removes ever smaller ranges from a failing list, and keeps each removal after which try
// reports a failure. The last list that has failed is therefore the shortest. No list is nil.
//
// List returns true once no single item can be removed, and false as soon as try reports stop.
func List[T any](items []T, try func([]T) (failed, stop bool)) (minimal bool) {
	for size := len(items); len(items) > 0; size = (min(size, len(items)) + 1) / 2 {
		before := len(items)
		// Later items go first, because their removal does not change what the earlier ones do.
		for end := len(items); end > 0; end -= size {
			candidate := slices.Delete(slices.Clone(items), max(0, end-size), end)
			failed, stop := try(candidate)
			if stop {
				return false
			}
			if failed {
				items = candidate
			}
		}
		if size == 1 && len(items) == before {
			break
		}
	}
	return true
}
