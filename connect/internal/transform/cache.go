package transform

// maxCached bounds the schemas or topics for which a transform caches results.
const maxCached = 256

// cached memoizes the successful results of compute.
func cached[K comparable, V any](compute func(K) (V, error)) func(K) (V, error) {
	results := map[K]V{}
	return func(key K) (V, error) {
		if result, ok := results[key]; ok {
			return result, nil
		}
		result, err := compute(key)
		if err == nil {
			if len(results) == maxCached {
				clear(results)
			}
			results[key] = result
		}
		return result, err
	}
}
