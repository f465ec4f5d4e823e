package gctune

import (
	"os"
	"runtime"
	"runtime/debug"
)

const (
	// SimulatorGCPercent lets the simulator's heap grow to three times of what is alive. More costs memory,
	// whose pages have to be made, and saves nothing.
	SimulatorGCPercent = 200
	// ballastBytes is for each run at a time: about what one keeps alive.
	ballastBytes = 32 << 20
	// ballastBytesMax bounds the memory that a campaign on many cores spends on it.
	ballastBytesMax = 256 << 20
)

// SetGCPercent spends memory for time, unless the environment says how much.
func SetGCPercent(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// UseHugePages asks the kernel for huge pages under the heap of a campaign with so many runs at a
// time: runs touch memory all over, and in a virtual machine a seventh of their time goes to
// finding small pages. The caller keeps the result alive. It is never touched, and keeps the heap's
// size steady: else the runtime gives pages back after each large run, and has them cleared again.
func UseHugePages(jobs int) (ballast []byte) {
	size := min(jobs, ballastBytesMax/ballastBytes) * ballastBytes
	ballast = make([]byte, size)
	// The advice stays with the addresses, which later allocations get. It is a hint.
	adviseHugePages(8 * size)
	runtime.GC()
	return ballast
}
