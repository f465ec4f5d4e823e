package bench

import (
	"runtime"
	"time"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/internal/testing/procfs"
)

// usage is the resource usage of a local process.
type usage struct {
	// memory is the anonymous resident memory in bytes, which excludes mapped files and the page
	// cache.
	memory int64
	// cpu is the CPU time since the process started.
	cpu time.Duration
}

// usageOf reads the usage of a process from /proc.
func usageOf(pid int) (u usage, err error) {
	if runtime.GOOS != "linux" {
		return u, clierr.Usagef("--pid requires Linux")
	}
	memory, err := procfs.ReadMemory(pid)
	if err != nil {
		return u, clierr.File(err)
	}
	cpu, err := procfs.CPUTime(pid)
	return usage{memory.Anonymous, cpu}, err
}
