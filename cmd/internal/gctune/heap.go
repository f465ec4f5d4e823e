package gctune

import (
	"os"
	"runtime"
	"runtime/debug"
)

const (
	// SimulatorGCPercent lets the simulator's heap grow to three times its live size. A higher value
	// costs memory and page faults without saving time.
	SimulatorGCPercent = 200
	// BenchGCPercent makes garbage collection rare in a load generator. With a small heap it would
	// otherwise run many times per second, and its pauses would count as broker latency.
	BenchGCPercent = 800
	// ballastBytes is the ballast (see UseHugePages) per concurrent simulation, roughly the live heap
	// of one simulation.
	ballastBytes = 32 << 20
	// ballastBytesMax limits the total ballast on machines with many cores.
	ballastBytesMax = 256 << 20
)

// SetGCPercent sets the garbage collection target unless GOGC is set.
func SetGCPercent(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// UseHugePages requests huge pages for the heap of a process that runs the given number of
// simulations concurrently. Simulations access memory randomly, and in a virtual machine a seventh
// of their time goes to TLB misses.
//
// The caller must keep the returned ballast alive. This allocation is never accessed, but
// stabilizes the heap size, so that the runtime does not release and re-zero pages after each large
// simulation.
func UseHugePages(jobs int) (ballast []byte) {
	size := min(jobs, ballastBytesMax/ballastBytes) * ballastBytes
	ballast = make([]byte, size)
	// adviseHugePages marks a temporary allocation for huge pages. The collection frees it, but the
	// advice stays on its address range, which later allocations reuse. This is best effort.
	adviseHugePages(8 * size)
	runtime.GC()
	return ballast
}
