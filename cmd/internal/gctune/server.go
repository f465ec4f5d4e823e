package gctune

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"odradek/core/env"
)

const (
	// A broker's heap may grow by headroomBytes between collections, but by at least brokerPercentMin
	// and at most brokerPercentMax percent of its live size. Buffers are off-heap, so the heap is
	// small unless there are many partitions or groups.
	headroomBytes    = 128 << 20
	brokerPercentMin = 30
	brokerPercentMax = 400
	// runtimeBytes allows for the runtime's own memory, which counts towards the soft limit.
	runtimeBytes = 16 << 20
	// registryHeadroomBytes replaces headroomBytes in a schema registry. Its heap is mostly text,
	// which is cheap to collect.
	registryHeadroomBytes = 48 << 20
)

// TuneBroker adapts the collector to the live heap after every collection, until done is closed.
// memoryBytes is the memory limit of the process, or 0. GOGC takes precedence.
func TuneBroker(done <-chan struct{}, log env.Log, memoryBytes int64) {
	tune(done, log, memoryBytes, headroomBytes)
}

// TuneRegistry is like TuneBroker for a schema registry. It sets no memory limit.
func TuneRegistry(done <-chan struct{}) { tune(done, nil, 0, registryHeadroomBytes) }

// tune uses log only if memoryBytes is positive.
func tune(done <-chan struct{}, log env.Log, memoryBytes, headroom int64) {
	limited, warned := memoryBytes > 0, false
	ceiling := debug.SetMemoryLimit(-1) // GOMEMLIMIT, which does not cover off-heap buffers
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"}}
	for percent, limit := 0, int64(0); ; {
		collected := make(chan struct{})
		runtime.AddCleanup(new(*byte), func(c chan struct{}) { close(c) }, collected)
		metrics.Read(samples)
		live := int64(samples[0].Value.Uint64() + samples[1].Value.Uint64())
		// SetGCPercent and SetMemoryLimit stop the world, so call them only when the value changes.
		if next := growthPercent(live, headroom); next != percent {
			percent = next
			SetGCPercent(percent)
		}
		if next := min(softLimit(memoryBytes, live), ceiling); limited && next != limit {
			limit = next
			debug.SetMemoryLimit(limit)
		}
		if limited && !warned && live > memoryBytes/2 {
			warned = true
			log.Warn("the heap uses more than half of the memory limit", "heap_bytes", live,
				"limit_bytes", memoryBytes, "remedy", "raise the limit or move partitions to other nodes")
		}
		select {
		case <-collected:
		case <-done:
			return
		}
	}
}

func growthPercent(liveBytes, headroom int64) int {
	return int(min(max(100*headroom/max(liveBytes, 1), brokerPercentMin), brokerPercentMax))
}

// softLimit returns the runtime's soft memory limit, which leaves most of the memory to off-heap
// buffers and the page cache. The limit stays above the live heap, because the collector would
// otherwise run continuously without freeing anything.
func softLimit(memoryBytes, liveBytes int64) int64 {
	return max(memoryBytes/3, liveBytes+liveBytes/4+runtimeBytes)
}
