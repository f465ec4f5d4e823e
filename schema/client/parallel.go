package client

import (
	"sync"
	"sync/atomic"
)

// parallelMax is the number of concurrent calls in Each.
const parallelMax = 8

// Each returns the results of calling read concurrently for each item. The REST API lists only
// names, so a listing needs a request for each. No call begins after the first error.
func Each[Item, Result any](items []Item, read func(Item) (Result, error)) ([]Result, error) {
	results := make([]Result, len(items))
	var next atomic.Int64
	var failed atomic.Pointer[error]
	var workers sync.WaitGroup
	for range min(parallelMax, len(items)) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(items)) && failed.Load() == nil; i = next.Add(1) - 1 {
				var err error
				if results[i], err = read(items[i]); err != nil {
					failed.CompareAndSwap(nil, &err)
				}
			}
		})
	}
	workers.Wait()
	if err := failed.Load(); err != nil {
		return nil, *err
	}
	return results, nil
}
