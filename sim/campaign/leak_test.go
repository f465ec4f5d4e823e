package campaign_test

import (
	"runtime"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/sim/campaign"
)

// A run must not leak goroutines or memory, because a campaign executes thousands in one process.
func TestRunsDoNotLeak(t *testing.T) {
	suite.LongOnly(t)
	measure := func() (goroutines int, heap uint64) {
		runtime.GC()
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return runtime.NumGoroutine(), m.HeapAlloc
	}
	runSeeds := func() {
		for seed := range uint64(10) {
			campaign.Do(defaultConfig(seed + 20))
		}
	}
	runSeeds() // warm up the disks' cache of spare pages
	before, heapBefore := measure()
	runSeeds()
	after, heapAfter := measure()
	if after > before {
		t.Errorf("%d goroutines before, %d after", before, after)
	}
	if heapAfter > heapBefore+8<<20 {
		t.Errorf("%d bytes in use before, %d after", heapBefore, heapAfter)
	}
}
