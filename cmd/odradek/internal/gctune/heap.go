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
	// ballastBytes is the ballast per concurrent run, roughly the live heap of one run.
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

// UseHugePages requests huge pages for the heap of a campaign with the given number of concurrent
// runs. Runs access memory randomly, and in a virtual machine a seventh of their time goes to TLB
// misses.
//
// The caller must keep the ballast alive. It is never accessed, but stabilizes the heap size, so
// that the runtime does not release and re-zero pages after each large run.
func UseHugePages(jobs int) (ballast []byte) {
	size := min(jobs, ballastBytesMax/ballastBytes) * ballastBytes
	ballast = make([]byte, size)
	// The advice is best effort. It applies to the address range, which later allocations reuse.
	adviseHugePages(8 * size)
	runtime.GC()
	return ballast
}
