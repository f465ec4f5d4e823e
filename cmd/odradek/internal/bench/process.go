package bench

import (
	"runtime"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/jepsen/process"
)

// usage is the resource usage of a local process.
type usage struct {
	// memory is the anonymous resident memory in bytes, which excludes mapped files and the page
	// cache.
	memory int64
	// cpu is the CPU time since the process started.
	cpu time.Duration
}

// usageOf reads the usage of a process from /proc. It is zero if pid is 0, the default of --pid.
func usageOf(pid int) (u usage, err error) {
	if pid == 0 {
		return u, nil
	}
	if runtime.GOOS != "linux" {
		return u, cli.Usagef("--pid requires Linux")
	}
	memory, err := process.ReadMemory(pid)
	if err != nil {
		return u, cli.FileError(err)
	}
	cpu, err := process.CPUTime(pid)
	return usage{memory.Anonymous, cpu}, err
}

// meter measures the process of --pid during one phase of a benchmark.
type meter struct {
	pid   int
	start usage
	// cpu is the CPU time between the start and the latest sample.
	cpu time.Duration
	// memoryPeak is the maximum of the samples, excluding the start.
	memoryPeak int64
}

func startMeter(pid int) (meter, error) {
	start, err := usageOf(pid)
	return meter{pid: pid, start: start}, err
}

func (m *meter) sample() error {
	now, err := usageOf(m.pid)
	if err != nil {
		return err
	}
	m.cpu = now.cpu - m.start.cpu
	m.memoryPeak = max(m.memoryPeak, now.memory)
	return nil
}

// cell returns a table cell with the value, or an empty cell without --pid.
func (m *meter) cell(value any) any {
	if m.pid == 0 {
		return nil
	}
	return value
}
