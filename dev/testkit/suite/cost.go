package suite

import "runtime"

// These functions measure work and memory without a clock, for tests of how cost grows. They read
// counters of the whole process, so a test that uses them must not call t.Parallel. Allocations do
// not reveal a scan that allocates nothing; count its steps instead.

// AllocatedBytes returns the heap bytes that fn allocates, including garbage.
func AllocatedBytes(fn func()) int64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	fn()
	runtime.ReadMemStats(&after)
	return int64(after.TotalAlloc - before.TotalAlloc)
}

// LiveBytes returns the heap bytes that are reachable.
func LiveBytes() int64 {
	runtime.GC()
	runtime.GC() // the second collection empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
